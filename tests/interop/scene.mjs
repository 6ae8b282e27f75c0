// Plays a case of link.json to a node, with a clock, a disk and links that take no time.

import { check, encode, hex } from "./codec.mjs";
import { readFrame } from "./entries.mjs";
import { LinkedNode } from "./link.mjs";
import { Routes } from "./routes.mjs";

const unhex = (digits) => Buffer.from(digits, "hex");
const within = (number, [least, most]) => least <= number && number <= most;
const ANSWERS = { ping: (number) => ["pong", number], digest: (digest) => ["same", digest], frame: (number) => ["ack", number + 1] };

class World {
  constructor(keys, founded) {
    Object.assign(this, { keys, founded, now: 0, stalled: false, timers: [], sent: [], replies: [], links: new Map() });
  }

  get wall() {
    return this.founded + this.now;
  }

  name(key) {
    return Object.keys(this.keys).find((name) => this.keys[name].startsWith(key));
  }

  after(ms, run) {
    const at = this.now + ms;
    this.timers.splice(this.timers.findLastIndex((timer) => timer.at <= at) + 1, 0, { at, run });
  }

  /** What a message says, as the vectors write it. */
  summary([name, first, second]) {
    const named = (key) => this.name(hex(key));
    if (name === "frame") return readFrame(second).map(([key, seq, , rows]) => [named(key), seq, seq + rows.length]);
    if (name === "want") return first.map(([key, ...span]) => [named(key), ...span]);
    if (name === "have") return first.map(([key, size]) => [named(key), size]);
    if (name === "routes") {
      const starts = Array.from({ length: second.length / 9 }, (_, i) => 9 * i);
      return [first, Object.fromEntries(starts.map((at) => [named(second.subarray(at, at + 8)), second[at + 8]]))];
    }
    return name === "ids" ? second.map(([seq]) => seq) : first;
  }

  send(peer, message) {
    const [link, [name, item]] = [this.links.get(peer), message];
    this.sent.push({ ms: this.now, to: this.name(peer), name, says: this.summary(message), silence: this.now - link.heard });
    const words = name === "hello" && message[5]?.can.filter((word) => /^(crowded|unwell-)/.test(word));
    if (words) this.sent.push({ ...this.sent.at(-1), name: "words", says: words });
    if (link.answers.includes(name)) this.replies.push([peer, encode(ANSWERS[name](item))]);
  }

  end(peer) {
    this.send(peer, ["end"]);
    this.links.delete(peer);
  }

  deliver(node, peer, bytes) {
    if (!this.links.has(peer)) return;
    this.links.get(peer).heard = this.now;
    node.received(peer, Buffer.from(bytes));
  }

  /** Deliver the peers' answers, and fire the timers that are due before that time. */
  wait(node, ms) {
    for (;;) {
      while (this.replies.length) this.deliver(node, ...this.replies.shift());
      if (!(this.timers[0]?.at < ms)) break;
      const { at, run } = this.timers.shift();
      this.now = at;
      run();
    }
    this.now = ms;
  }

  play(node, event) {
    const peer = this.keys[event.peer];
    const link = this.links.get(peer);
    if (event.opens) {
      this.links.set(peer, { answers: event.answers, frames: 0, heard: this.now });
      node.opened(peer, event.inbound);
    } else if (event.write) node.admit(undefined, unhex(event.write));
    else if (event.fleet) node.routes = new Routes(node, ...[event.fleet, event.metered].map((names) => [...names].map((name) => this.keys[name])));
    else if (event.unwell || "room" in event) node.feels(event);
    else if (event.stalls) this.stalled = true;
    else if (event.message) this.deliver(node, peer, unhex(event.message));
    else if (link && event.frame) this.deliver(node, peer, encode(["frame", link.frames++, unhex(event.frame)]));
    else if (link && event.part) node.part(peer);
    else if (this.links.delete(peer)) node.ended(peer);
  }
}

/** Raises Refused unless a node that holds `ledger` does what the case expects. */
export function playScene({ events, expect, counts = {} }, keys, ledger, charter) {
  const world = new World(keys, charter.founded);
  const node = new LinkedNode(keys.N, ledger, charter.network, world);
  const timed = events.flatMap((event) => Array.from({ length: event.times ?? 1 }, (_, turn) => [event.at + turn * (event.every ?? 0), event]));
  for (const [ms, event] of timed.sort(([a], [b]) => a - b)) {
    world.wait(node, ms);
    world.play(node, event);
  }
  world.wait(node, 1 + Math.max(world.now, ...expect.map(({ ms }) => ms[1])));
  for (const row of expect) {
    const { length } = world.sent.filter(({ ms, to, name, says, silence }) => name === row.name && row.to.includes(to) &&
      within(ms, row.ms) && within(silence, row.silence ?? [0, Infinity]) && JSON.stringify(row.says ?? says) === JSON.stringify(says));
    check(within(length, row.count), `${length} times ${JSON.stringify(row)}`);
  }
  for (const [log, size] of Object.entries(counts)) check(node.store.size(keys[log]) === size, `${log} has another size`);
}
