// How a connection becomes the link (SPEC.md 4.2, 4.4.2, 6), without Noise, Yamux or sockets; the cases of handshake.json.

import { check } from "./codec.mjs";

const SPOKEN = [["/noise"], ["/yamux/1.0.0"], ["/hamkor/2"]]; // security, multiplexer, stream
const EMPTY = "00000000";
const BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

function peerId(key) {
  let text = "";
  for (let rest = BigInt(`0x002408011220${key}`); rest > 0n; rest /= 58n) text = BASE58[Number(rest % 58n)] + text;
  return `1${text}`; // the zero byte in front
}

/** Host and port at which a node is dialled; null: it is not. */
function target({ key, address }) {
  const [, host, port, id] = /^\/(?:ip4|ip6|dns|dns4|dns6)\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/(\w+))?$/.exec(address) ?? [];
  return host && (id ?? peerId(key)) === peerId(key) ? [host, Number(port)] : null;
}

export const isNode = ({ standing, cutoffs }, key) => standing.get(key)?.rank === "node" && !cutoffs.has(key);

/** Whether a key has a link in the end. holding: the ledger after so many messages. */
function links({ key, linked_at: linkedAt }, holding) {
  const admitted = isNode(holding(linkedAt ?? Infinity).judgement, key);
  return admitted && isNode(holding(Infinity).judgement, key);
}

const answers = (offers) => offers.map((stage, i) => stage.map((offer) => (SPOKEN[i].includes(offer) ? offer : "na")));

/** What a dialler offers, and whether it has a link then. */
function dial({ takes, first }) {
  const [[security], [multiplexer], streams] = SPOKEN;
  const taken = streams.findIndex((stream) => takes.includes(stream));
  return [[[security], [multiplexer], taken < 0 ? streams : streams.slice(0, taken + 1)], taken >= 0 && first === EMPTY];
}

/** Which connection is the link when the peer dials a second. */
function chosen({ smaller, dialler, state }) {
  if (dialler === "peer") return "second";
  if (smaller === "peer") return "second";
  return ["answers", "late"].includes(state) ? "first" : "second";
}

const OUTCOMES = {
  address: (one) => [target(one), one.dials],
  key: (one, holding) => [links(one, holding), one.links],
  accept: (one) => [[answers(one.offers), EMPTY], [one.answers, one.first]],
  dial: (one) => [dial(one), [one.offers, one.links]],
  second: (one) => [chosen(one), one.link],
};

/** Raises Refused unless the case comes out as it says. */
export function playHandshake(one, holding) {
  const [found, expected] = OUTCOMES[one.is](one, holding).map((value) => JSON.stringify(value));
  check(found === expected, `the node does otherwise: ${found}`);
}
