// What a node owes others in a fleet: dialling, room, calls, checkpoints (SPEC.md 6, 15, 18.3, 18.5); and the cases of
// fleet.json. Nodes are letters, and this one is N.

import { check } from "./codec.mjs";

const NODES = [..."ANBCDEFG"]; // ascending by key
const DAY_S = 86_400;

/** After how many seconds without a link the node dials a peer; null: never. */
function dialsAfter({ peer, publishes, in_settings: inSettings }) {
  if (inSettings) return 0;
  if (!publishes.includes(peer)) return null;
  if (!publishes.includes("N")) return 0;
  return NODES.indexOf("N") < NODES.indexOf(peer) ? 0 : 15;
}

/** Whom a node with too few links may dial. */
function candidates({ linked, metered, full, after_s: afterS }) {
  const isSpared = (node) => metered.includes(node) || (full.includes(node) && afterS < 1800);
  return NODES.filter((node) => node !== "N" && !linked.includes(node) && (linked === "" || !isSpared(node)));
}

const isMetered = (links) => links <= 2;

/** The nodes that a node with all its links dials in the course of time. */
function lookedFor({ links, routes, metered, full }) {
  if (routes === null && isMetered(links)) return [];
  const apart = NODES.filter((node) => !["N", ..."BCD".slice(0, links)].includes(node) && !routes?.includes(node));
  return apart.filter((node) => !full.includes(node) && !(isMetered(links) && metered.includes(node)));
}

/** Whether a metered node that is linked with B and C ends the link with C. */
const isSpare = ({ links, routes }) => links < 2 && routes.includes("C");

/** The callers for a file with which a node is still linked. */
function linkedForFiles({ links, callers, used_s: usedS, at_s: atS }) {
  return [...callers].slice(0, isMetered(links) ? 1 : 4).filter((node) => atS - usedS < 120 || node === "H").join("");
}

/** The indexes of the peers that are sent `full`. */
function turnedAway(groups) {
  const peers = groups.flatMap(([count, inbound, links]) => Array.from({ length: count }, () => ({ inbound, links: links ?? 1 })));
  const [left, gone] = [new Set(peers), []];
  while (left.size > 256) {
    const [most] = [...left].filter((peer) => peer.inbound).sort((a, b) => b.links - a.links);
    if (most === undefined || (most.links <= 1 && left.size <= 496)) break;
    left.delete(most);
    gone.push(peers.indexOf(most));
  }
  return gone.sort((a, b) => a - b);
}

/** Each method returns what the node does. Times are milliseconds. */
class Calls {
  constructor({ routes, holds }) {
    Object.assign(this, { routes, holds, peers: Object.keys(routes), seen: new Map(), shares: new Map() });
  }

  tell(peers, call) {
    return peers.map((peer) => `${peer}: ${call.join(" ")}`);
  }

  passOn(call) {
    const [, , node] = call;
    if (this.peers.includes(node)) return this.tell([node], call);
    const ways = Object.entries(this.routes).filter(([, hops]) => node in hops).sort(([, a], [, b]) => a[node] - b[node]);
    return this.tell(ways.slice(0, 1).map(([peer]) => peer), call);
  }

  seek(now) {
    this.sought = now;
    return this.tell(this.peers, ["file", "N", "*"]);
  }

  /** Take one call from a peer's share, if it has one left. */
  spend(peer, now) {
    const { left, at } = this.shares.get(peer) ?? { left: Infinity, at: now };
    const has = Math.min(64, left + (now - at) / 500);
    if (has >= 1) this.shares.set(peer, { left: has - 1, at: now });
    return has >= 1;
  }

  heard(peer, call, now) {
    const [[purpose, caller, subject], known] = [call, call.join()];
    if (caller === "N" || !NODES.includes(caller)) return [];
    if (now - this.seen.get(known) <= 5000 || !this.spend(peer, now)) return [];
    this.seen.set(known, now);
    if (purpose === "file") {
      if (!this.holds) return this.tell(this.peers.filter((one) => one !== peer && one !== caller), call);
      return this.peers.includes(caller) ? [] : [`dials ${caller}`, ...this.passOn(["link", "N", caller])];
    }
    if (subject !== "N") return this.passOn(call);
    if (purpose === "attest") return ["attests"];
    return purpose === "link" && now - this.sought < 60_000 ? [`dials ${caller}`] : [];
  }
}

/** The seconds between the node's checkpoints, and those that it states. */
function intervals({ setting_s: setting, nodes }) {
  const interval = Math.max(setting, Math.min(Math.floor(setting * nodes / 8), DAY_S));
  let stated = setting;
  while (stated < interval) stated *= 2;
  return [interval, Math.min(stated, DAY_S)];
}

const HOLDS = {
  dial(one) {
    const after = dialsAfter(one);
    return after === null || one.after_s === null ? after === one.after_s : one.after_s[0] <= after && after <= one.after_s[1];
  },
  choice: (one) => candidates(one).join("") === one.dials,
  search: (one) => lookedFor(one).join("") === one.dials,
  spare: (one) => (isSpare(one) ? "C" : "") === one.ends,
  file: (one) => linkedForFiles(one) === one.linked,
  room: (one) => turnedAway(one.peers).join() === one.full.join(),
  call(one) {
    const calls = new Calls(one);
    return one.steps.every(({ at, peer, call, seeks, does }) =>
      (seeks ? calls.seek(at) : calls.heard(peer, call.split(" "), at)).sort().join() === does.join());
  },
  interval: (one) => intervals(one).join() === [one.interval_s, one.stated_s].join(),
};

/** Raises Refused unless the case comes out as it says. */
export const playFleet = (one) => check(HOLDS[one.is](one), "the node does otherwise");
