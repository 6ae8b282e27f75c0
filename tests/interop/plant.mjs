// Plants misreadings in copies of this implementation, all in one process, and tries the vectors on each.
//
//   node plant.mjs VECTORS SCRATCH < [{name, file, families, right, wrong}, ...]
//
// Prints, for each, the first vector that fails, or null. A misreading that only crashes the program is not caught.

import crypto from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const [folder, scratch] = process.argv.slice(2);

// The same signatures come up for every misreading: OpenSSL is asked once.
const [verify, verdicts] = [crypto.verify, new WeakMap()];
crypto.verify = (algorithm, message, key, signature) => {
  if (!verdicts.has(key)) verdicts.set(key, new Map());
  const [known, asked] = [verdicts.get(key), Buffer.concat([signature, message]).toString("latin1")];
  if (!known.has(asked)) known.set(asked, verify(algorithm, message, key, signature));
  return known.get(asked);
};
syncBuiltinESMExports();

/** Vectors whose names share words with the misreading's come first: they are likeliest to catch it. Slow ones come last. */
function likeliestFirst(vectors, name) {
  const stems = (name.match(/\w{3,}/g) ?? []).map((word) => word.slice(0, 5));
  const score = (vector) => (vector.slow ? -1000 : 0) + stems.filter((stem) => vector.name.includes(stem)).join("").length;
  return vectors.map((vector) => [score(vector), vector]).sort(([a], [b]) => b - a).map(([, vector]) => vector);
}

/** The URL of a module with the misreading in it or in what it imports. Other modules are shared. */
function planted(name, misreading, number, urls) {
  if (urls.has(name)) return urls.get(name);
  urls.set(name, import.meta.resolve(name));
  if (!name.startsWith("./")) return urls.get(name);
  let source = readFileSync(new URL(urls.get(name)), "utf8");
  let changed = name === `./${misreading.file}`;
  if (changed) source = source.replace(misreading.right, () => misreading.wrong);
  source = source.replace(/ from "([^"]+)";/g, (_, other) => {
    const url = planted(other, misreading, number, urls);
    changed ||= url !== import.meta.resolve(other);
    return ` from "${url}";`;
  });
  if (changed) {
    const path = join(scratch, `${number}-${name.slice(2)}`);
    writeFileSync(path, source);
    urls.set(name, pathToFileURL(path).href);
  }
  return urls.get(name);
}

function fails({ title, run }) {
  try {
    return ![title, "skipped"].includes(run().split(":")[0]);
  } catch (error) {
    if (error instanceof TypeError) return false;
    throw error;
  }
}

const caught = [];
for (const misreading of JSON.parse(readFileSync(0, "utf8"))) {
  const { vectorsIn } = await import(planted("./vectors.mjs", misreading, caught.length, new Map()));
  try {
    caught.push(likeliestFirst(vectorsIn(folder, misreading.families), misreading.name).find(fails)?.name ?? null);
  } catch (error) {
    if (error.constructor.name !== "Refused") throw error;
    caught.push("charter"); // the charter that all vectors share
  }
}
process.stdout.write(JSON.stringify(caught));
