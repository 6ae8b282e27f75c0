// What a node tells its peers of the nodes that it reaches (SPEC.md 18.4).

import { hex } from "./codec.mjs";

const HOPS_MAX = 6;
const METERED_WAIT = 300_000;

const tagOf = (key) => key.slice(0, 16);

export class Routes {
  /** node: a LinkedNode. fleet, metered: keys of nodes. */
  constructor(node, fleet, metered) {
    Object.assign(this, { node, fleet: fleet.filter((key) => key !== node.key).sort(), metered });
    this.talks = new WeakMap(); // link -> what went over it
  }

  talk(link) {
    if (!this.talks.has(link)) this.talks.set(link, { heard: new Map(), told: new Map(), messages: 0 });
    return this.talks.get(link);
  }

  hear(link, changes) {
    for (let at = 0; at < changes.length; at += 9) this.talk(link).heard.set(hex(changes.subarray(at, at + 8)), changes[at + 8]);
    this.changed();
  }

  changed() {
    if (this.isGathering) return;
    this.isGathering = true;
    this.node.world.after(2000, () => {
      this.isGathering = false;
      for (const link of this.node.links.values()) if (link.greeted) this.tell(link);
    });
  }

  /** How far a node is from here, as it is told over `toLink`; 0: it is not reached. */
  hops(key, toLink) {
    if (this.metered.includes(this.node.key)) return 0;
    if (this.node.links.has(key)) return 1;
    const others = [...this.node.links.values()].filter((link) => link !== toLink);
    const nearest = Math.min(...others.map((link) => this.talk(link).heard.get(tagOf(key)) || Infinity));
    return nearest < HOPS_MAX ? nearest + 1 : 0;
  }

  tell(link) {
    const [talk, { world, links }, isMetered] = [this.talk(link), this.node, this.metered.includes(link.peer)];
    const changes = this.fleet.filter((key) => key !== link.peer)
      .map((key) => [key, isMetered && this.hops(key, link) ? HOPS_MAX : this.hops(key, link)])
      .filter(([key, hops]) => hops !== (talk.told.get(key) ?? 0));
    if (talk.messages > 0 && changes.length === 0 && (isMetered || talk.links === links.size)) return;
    const wait = isMetered && talk.messages >= 4 ? talk.at + METERED_WAIT - world.now : 0;
    if (wait > 0) return void world.after(wait, () => this.tell(link));
    for (const [key, hops] of changes) talk.told.set(key, hops);
    Object.assign(talk, { messages: talk.messages + 1, links: links.size, at: world.now });
    const joined = changes.flatMap(([key, hops]) => [Buffer.from(tagOf(key), "hex"), Buffer.from([hops])]);
    this.node.send(link, "routes", links.size, Buffer.concat(joined));
  }
}
