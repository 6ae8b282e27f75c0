// A node on its links: opening, wants, acks, forks, keepalive, budgets (SPEC.md 6), and gossip (18.1).
// It has no socket and no clock: `world` gives {now, wall, after(ms, run), send(peer, message), end(peer), stalled}.
// It opens a reconciliation, but does not answer one.

import { attempt, check, decode, encode, hex, isInt, same } from "./codec.mjs";
import { Store } from "./store.mjs";

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const MIB = 1 << 20;
const BUDGETS = { messages: 60_000, requests: 6000, unknown: 16 * MIB, early: 8192, beyond: 2048, branches: 16, held: 300_000 };
const REQUESTS = ["digest", "ranges", "want", "probe", "routes", "call"];
const ANSWERED = ["frame", "want", "digest", "ping"];
const ITEMS = { hello: 4, digest: 1, same: 1, ranges: 2, have: 1, want: 1, frame: 2, ack: 1, probe: 2, ids: 2, fork: 4, ping: 1, pong: 1, bye: 1, routes: 2, call: 3 };

const unhex = (digits) => Buffer.from(digits, "hex");

export class LinkedNode {
  constructor(key, ledger, network, world) {
    Object.assign(this, { key, network, world, store: new Store(ledger, network) });
    this.links = new Map(); // by the peer's key, as all keys here in hexadecimal
    this.banned = new Map(); // peer -> until
    this.wanted = new Map(); // log -> {link, end, grew}
    this.pushers = new Map(); // log -> {first, last}
    this.routes = undefined; // a Routes, where not all nodes link with all
    this.words = ["health"]; // in its hello
    this.turn = 0; // stands in for chance
    this.every(30 * SECOND, () => this.compare());
    this.every(5 * SECOND, () => this.links.forEach((link) => this.look(link)));
  }

  every(ms, run) {
    this.world.after(ms, () => (run(), this.every(ms, run)));
  }

  isUp(link) {
    return this.links.get(link?.peer) === link && link !== undefined;
  }

  send(link, ...message) {
    if (!this.isUp(link)) return;
    if (ANSWERED.includes(message[0])) link.asked ??= this.world.now;
    link.hasSent = true;
    this.world.send(link.peer, message);
  }

  // -- 6.1, 6.7: opening and ending ---------------------------------------------------------------------

  opened(peer, inbound) {
    if (this.banned.get(peer) > this.world.now) return this.world.end(peer);
    const eager = [...this.links.values()].filter((link) => link.eager).length < 2;
    const link = {
      peer, inbound, eager, heard: this.world.now, arrived: 0, toldClock: -Infinity, refusals: 0, spent: [],
      sent: 0, unacked: [], owed: new Map(), done: 0, doneBytes: 0, waiting: 0, waitingBytes: 0,
      holds: new Map(), announceOnly: new Set(), announced: new Set(),
    };
    this.links.set(peer, link);
    return this.greet(link);
  }

  greet(link) {
    const runs = { can: this.words, program: "the second implementation" };
    return this.send(link, "hello", 2, this.network, this.store.digest(), this.store.entries(), runs);
  }

  /** These parts need somebody, and the disk has room or none. */
  feels({ unwell = [], room = true }) {
    const before = this.words;
    this.words = [...(room ? [] : ["crowded"]), "health", ...unwell.map((part) => `unwell-${part}`)];
    if (this.words.join() === before.join()) return;
    for (const link of this.links.values()) this.greet(link);
  }

  ended(peer) {
    this.links.delete(peer);
    this.routes?.changed();
    for (const [log, { link }] of this.wanted) if (link.peer === peer) this.wanted.delete(log);
  }

  end(link) {
    this.ended(link.peer);
    this.world.end(link.peer);
  }

  ban(link, reason) {
    if (!this.isUp(link)) return;
    this.banned.set(link.peer, this.world.now + 10 * MINUTE);
    this.send(link, "bye", reason);
    this.end(link);
  }

  refuse(link, reason) {
    if (++link.refusals >= 16) this.ban(link, reason);
  }

  /** Take from a budget; how much of it the last 30 seconds have taken. */
  spend(link, budget, amount) {
    const { now } = this.world;
    link.spent = link.spent.filter(({ at }) => now - at < 30 * SECOND);
    let last = link.spent.find((one) => one.at === now && one.budget === budget);
    if (!last) link.spent.push(last = { at: now, budget, amount: 0 });
    last.amount += amount;
    const sum = link.spent.filter((one) => one.budget === budget).reduce((total, one) => total + one.amount, 0);
    if (sum > BUDGETS[budget]) this.ban(link, `over its budget: ${budget}`);
    return sum;
  }

  received(peer, bytes) {
    const link = this.links.get(peer);
    Object.assign(link, { heard: this.world.now, asked: undefined, pinged: false });
    this.spend(link, "messages", 1);
    attempt(() => {
      const [name, ...items] = decode(bytes, { max: MIB + 4096 });
      const count = ITEMS[name] + (name === "hello" ? 1 : 0);
      if (!(name in ITEMS)) return this.spend(link, "unknown", bytes.length);
      check(items.length >= count, "no such message");
      if (!link.greeted && name !== "hello") return undefined;
      if (REQUESTS.includes(name)) this.spend(link, "requests", 1);
      return this.isUp(link) && HANDLERS[name]?.call(this, link, ...items);
    }, (reason) => this.refuse(link, reason));
  }

  /** Both hold the same: the longer that lasts, the more rarely it is asked. */
  agree(link) {
    const digest = hex(this.store.digest());
    const wait = link.agreed?.digest === digest ? Math.min(2 * link.agreed.wait, 60 * MINUTE) : MINUTE;
    link.agreed = { digest, wait, until: this.world.now + wait };
  }

  compare(links = [...this.links.values()].filter((link) => this.isToBeAsked(link))) {
    if (links.length) this.send(links[this.turn++ % links.length], "digest", this.store.digest());
  }

  isToBeAsked(link) {
    const rests = link.agreed?.digest === hex(this.store.digest()) && this.world.now < link.agreed.until;
    return !rests && link.owed.size === 0 && !this.isWanting(link);
  }

  // -- 6.3, 6.5: wants, frames, acks, forks -------------------------------------------------------------

  isWanting(link) {
    return [...this.wanted.values()].some((one) => one.link === link);
  }

  /** Act on heads of a peer: [log, size, id, forked]. */
  learn(link, heads) {
    const { store } = this;
    const wants = [];
    for (const [log, size, id, forked] of heads.filter(([key]) => store.hasStanding(key))) {
      if (store.forks.has(log) && (!forked || size > store.size(log))) this.send(link, ...store.forks.get(log));
      else if (size > store.size(log) && !this.wanted.has(log)) wants.push([log, store.size(log), size]);
      else if (size <= store.size(log) && !same(id, store.entry(log, size - 1).id)) {
        this.send(link, "probe", unhex(log), [...Array(size).keys()].slice(-64));
      }
    }
    wants.sort((a, b) => store.certifies(b[0]) - store.certifies(a[0]) || a[2] - a[1] - (b[2] - b[1]));
    for (const [log, , end] of wants) this.await(log, { link, end, since: this.world.now, grew: this.world.now });
    if (wants.length) this.send(link, "want", wants.map(([log, ...span]) => [unhex(log), ...span]));
  }

  await(log, want) {
    this.wanted.set(log, want);
    want.link.fetched = true;
    const look = () => {
      if (this.wanted.get(log) !== want) return undefined;
      const silent = this.world.now - Math.max(want.since, want.link.arrived) >= 10 * SECOND;
      const stuck = this.links.size > 1 && this.world.now - want.grew >= 310 * SECOND;
      if (!silent && !stuck) return this.world.after(SECOND, look);
      this.wanted.delete(log);
      return this.compare([...this.links.values()]);
    };
    this.world.after(SECOND, look);
  }

  serve(link) {
    for (const [log, [first, end]] of link.owed) {
      if (link.unacked.reduce((sum, { size }) => sum + size, 0) >= 4 * MIB) return;
      link.owed.delete(log);
      const run = this.store.run(log, first, end);
      if (run === null) continue;
      const frame = Buffer.concat([Buffer.from([0]), encode([run])]);
      link.holds.set(log, first + run[3].length);
      if (first + run[3].length < end) link.owed.set(log, [first + run[3].length, end]); // this loop comes to it again
      link.unacked.push({ number: link.sent, size: frame.length, at: this.world.now });
      this.send(link, "frame", link.sent++, frame);
    }
  }

  owe(link, log, first, end) {
    link.owed.set(log, [first, end]);
    this.serve(link);
  }

  acknowledge(link) {
    if (link.doneBytes > 0) this.send(link, "ack", link.done);
    link.doneBytes = 0;
  }

  /** Take in a peer's frame, or with link undefined what is written here. */
  admit(link, frame) {
    const found = this.store.admit(frame);
    for (const proof of found.forks) this.links.forEach((one) => this.send(one, ...proof));
    for (const [log, first, end] of found.added) this.spread(link, log, first, end);
    for (const [log, seq] of found.late) this.links.forEach((one) => one !== link && this.owe(one, log, seq, seq + 1));
    for (const [log, seq] of found.bare) this.seekBody(link, log, seq);
    if (link === undefined) return;
    for (const log of found.repeated) this.pushedAgain(link, log);
    for (const [log, seq] of found.gaps) this.learn(link, [[log, seq, null, false]]);
    this.learn(link, found.parted);
    this.spend(link, "early", found.early);
    this.spend(link, "branches", found.branches);
    this.spend(link, "held", found.held);
    const beyond = found.beyond + found.forks.length;
    if (this.spend(link, "beyond", beyond) === beyond && found.beyond > 0) this.compare([link]);
    if (link.fetched && !link.agreed && !link.compared && !this.isWanting(link)) {
      link.compared = true;
      this.compare([link]);
    }
  }

  seekBody(sender, log, seq) {
    const ask = (link, wait) => {
      if (!this.isUp(link) || this.store.entry(log, seq).body !== null) return;
      this.send(link, "want", [[unhex(log), seq, seq + 1]]);
      this.world.after(wait, () => ask(link, Math.min(2 * wait, 1440 * MINUTE)));
    };
    const others = [...this.links.values()].filter((link) => link !== sender);
    others.forEach((link, turn) => this.world.after(turn * 10 * SECOND, () => ask(link, MINUTE)));
    this.world.after(MINUTE, () => ask(sender, 2 * MINUTE));
  }

  // -- 6.6: keepalive -----------------------------------------------------------------------------------

  part(peer) {
    const link = this.links.get(peer);
    Object.assign(link, { heard: this.world.now, arrived: this.world.now, isReceiving: true });
  }

  ping(link) {
    link.toldClock = this.world.now;
    this.send(link, "ping", this.world.wall);
  }

  look(link) {
    const { now } = this.world;
    const isDue = link.asked !== undefined;
    const silence = now - Math.max(link.heard, link.asked ?? 0);
    if (isDue && silence >= 30 * SECOND) return this.end(link);
    const patience = isDue ? 10 * SECOND : (link.inbound ? 5 : 4) * MINUTE;
    if (!link.pinged && (silence >= patience || now - link.toldClock >= (isDue ? 5 : 60) * MINUTE)) {
      link.pinged = true;
      this.ping(link);
    }
    if (link.isReceiving && !link.hasSent) this.send(link, "ack", link.done);
    link.isReceiving = link.hasSent = false;
    link.unacked = link.unacked.filter(({ at }) => now - at < 30 * SECOND);
    return this.serve(link);
  }

  // -- 18.1: gossip -------------------------------------------------------------------------------------

  spread(source, log, first, end) {
    const want = this.wanted.get(log);
    const wasWanted = want !== undefined && want.link === source;
    if (wasWanted) want.grew = this.world.now;
    if (want?.end <= end) this.wanted.delete(log);
    if (source && !wasWanted) {
      const before = this.pushers.get(log)?.first;
      this.pushers.set(log, { first: this.isUp(before) ? before : source, last: source });
    }
    const lacking = [...this.links.values()].filter((link) => link !== source && !(link.holds.get(log) >= end));
    const toAll = source === undefined && this.links.size <= 32;
    const pushed = lacking.filter((link) => !wasWanted && (toAll || link.eager) && !link.announceOnly.has(log));
    for (const link of pushed) this.owe(link, log, first, end);
    lacking.filter((link) => !pushed.includes(link)).forEach((link, turn) =>
      this.world.after(500 + Math.floor(turn / 4) * SECOND, () => link.holds.get(log) >= end || this.announce(link, log)));
  }

  announce(link, log) {
    link.announced.add(log);
    this.send(link, "have", [this.store.head(log)]);
  }

  pushedAgain(link, log) {
    const { first, last } = this.pushers.get(log) ?? {};
    if (first) link.announceOnly.add(log);
    const told = link === first ? last : link;
    if (told !== first) this.announce(told, log);
  }
}

/** What a node does with each message; `this` is the node. */
const HANDLERS = {
  hello(link, version, network, digest, _entries) {
    if (!same(network, this.network)) return this.ban(link, "another network");
    if (version !== 2) return this.ban(link, "another version");
    Object.assign(link, { greeted: true });
    this.routes?.changed();
    if (same(digest, this.store.digest())) return this.agree(link);
    return this.key < link.peer && this.send(link, ...this.store.opening());
  },
  digest(link, digest) {
    if (!same(digest, this.store.digest())) return this.send(link, ...this.store.opening());
    this.agree(link);
    return this.send(link, "same", digest);
  },
  same(link) {
    this.agree(link);
  },
  have(link, heads) {
    const now = [];
    for (const [key, ...rest] of heads) {
      const [log, size] = [hex(key), rest[0]];
      if (size <= link.holds.get(log)) link.announceOnly.add(log);
      link.holds.set(log, size);
      const pusher = this.pushers.get(log)?.first;
      if (this.isUp(pusher) && pusher !== link) this.world.after(SECOND, () => this.learn(link, [[log, ...rest]]));
      else now.push([log, ...rest]);
    }
    this.learn(link, now);
  },
  want(link, spans) {
    for (const [key, first, end] of spans) {
      if (link.announced.delete(hex(key))) {
        link.announceOnly.delete(hex(key));
        link.eager = true;
      }
      this.owe(link, hex(key), first, end);
    }
  },
  frame(link, number, frame) {
    link.arrived = this.world.now;
    if (this.world.stalled) {
      link.waitingBytes += frame.length;
      return (++link.waiting > 4096 || link.waitingBytes > 16 * MIB) && this.ban(link, "too much waits for the disk");
    }
    attempt(() => this.admit(link, frame), (reason) => this.refuse(link, reason));
    if (link.doneBytes === 0) this.world.after(2 * SECOND, () => this.acknowledge(link));
    link.done = number + 1;
    link.doneBytes += frame.length;
    return link.doneBytes >= 65_536 && this.acknowledge(link);
  },
  ack(link, count) {
    check(isInt(count), "a count");
    link.unacked = link.unacked.filter(({ number }) => number >= count);
    this.serve(link);
  },
  routes(link, _links, changes) {
    this.routes?.hear(link, changes);
  },
  fork(_link, ...proof) {
    if (this.store.prove(["fork", ...proof])) this.links.forEach((one) => this.send(one, "fork", ...proof));
  },
  probe(link, key, seqs) {
    const held = seqs.filter((seq) => seq < this.store.size(hex(key)));
    this.send(link, "ids", key, held.map((seq) => [seq, this.store.entry(hex(key), seq).id]));
  },
  ids(link, key, ids) {
    const [seq] = ids.find(([at, id]) => !same(id, this.store.entry(hex(key), at)?.id ?? id)) ?? [];
    if (seq !== undefined) this.send(link, "want", [[key, seq, seq + 128]]);
  },
  ping(link, number) {
    check(isInt(number), "a number");
    this.send(link, "pong", number);
    if (number < 1_000_000) return;
    const before = link.ahead;
    link.ahead = number - this.world.wall;
    if (before === undefined || Math.abs(link.ahead - before) > 60 * MINUTE) this.ping(link);
  },
};
