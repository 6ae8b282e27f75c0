// A node that does not know an act, before and after its upgrade (SPEC.md 4.6); the cases of upgrade.json.

import { check, hex } from "./codec.mjs";
import { findings } from "./outlook.mjs";
import { keyOf } from "./recipes.mjs";

/** Raises Refused unless the case comes out as it says. holding: the ledger of so many messages, without some acts. */
export function playUpgrade({ starts }, holding) {
  let stored = { holds: 0, lacks: [] }; // what counts is kept on the disk, with the program that worked it out
  for (const { lacks, holds, ...expected } of starts) {
    const isOtherProgram = lacks.join() !== stored.lacks.join();
    if (isOtherProgram || holds > stored.holds) stored = { holds, lacks, ledger: holding(holds, lacks) };
    const { counting, report } = stored.ledger;
    const upgrade = report.faults.some(({ kind }) => kind === "unknown-act");
    const isApart = findings(stored.ledger, hex(keyOf("B"))).some((one) => ["differs", "counts otherwise"].includes(one));
    const found = JSON.stringify({ counts: counting.get(hex(keyOf("ali"))).length, upgrade, blames: isApart && !upgrade });
    check(found === JSON.stringify(expected), `it comes to ${found}`);
  }
}
