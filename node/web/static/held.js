// While a device is locked, what was typed and chosen on its screen stays in the tab's memory, encrypted.
// The station gives the key only to this device's officer, when they are signed in.
import { deliver } from "./send.js";
import { files, forms, keepFile, reportChanges, tell, valuesOf } from "./typed.js";

const page = document.body.dataset;
const RECORD_IDS = /(?<=\/r\/|:source,)[0-9a-f]{7,64}/g;
let held = []; // for each form: the ids of the records that it is about, and its encrypted parts
let holding = Promise.resolve();

export const isHolding = () => held.length > 0;
export const dropHeld = () => (held = []);

function importKey(secret) {
  const bytes = Uint8Array.from(secret.match(/../g), pair => parseInt(pair, 16));
  return crypto.subtle.importKey("raw", bytes, "AES-GCM", false, ["encrypt", "decrypt"]);
}

async function encrypt(key, blob) {
  const iv = crypto.getRandomValues(new Uint8Array(12));
  return { iv, bytes: await crypto.subtle.encrypt({ name: "AES-GCM", iv }, key, await blob.arrayBuffer()) };
}

const decrypt = (key, { iv, bytes }) => crypto.subtle.decrypt({ name: "AES-GCM", iv }, key, bytes);

// Takes everything out of `forms` and `files` at once, and forgets the key.
export function hold() {
  reportChanges(); // a station that still runs keeps the texts even if this tab is closed
  const { owner, secret } = page;
  const taken = [...forms].filter(([, form]) => !form.isEmpty).map(([key, form]) => {
    const tokens = valuesOf(form.fields, ":file").filter(token => files.has(token));
    const names = tokens.map(token => [token, files.get(token).file.name]);
    const records = `${key} ${form.screen} :source,${valuesOf(form.fields, ":source")}`.match(RECORD_IDS) ?? [];
    const blobs = [new Blob([JSON.stringify({ key, form, names, owner })]), ...tokens.map(token => files.get(token).file)];
    held.push({ records });
    return [held.at(-1), blobs];
  });
  forms.clear();
  files.clear();
  tell("fileschange");
  holding = importKey(secret).then(async key => {
    for (const [one, blobs] of taken) {
      one.parts = await Promise.all(blobs.map(blob => encrypt(key, blob).catch(() => null))); // a file may be deleted
    }
  });
}

// Drops what belongs to an erased record, and everything if the officer's key was revoked.
export async function dropGone() {
  if (!isHolding()) return;
  const body = new URLSearchParams(held.flatMap(({ records }) => records.map(id => ["record", id])));
  const { erased, is_revoked: isRevoked } = await (await fetch("/typed/gone", { method: "POST", body })).json();
  held = isRevoked ? [] : held.filter(({ records }) => !records?.some(id => erased?.includes(id)));
}

// Puts everything back, hands it to the station, and then returns to the form.
export async function release({ owner, secret, lockS }) {
  await holding;
  const key = await importKey(secret);
  let screen = "/";
  for (const { parts: [head, ...contents] } of held) {
    const bytes = await decrypt(key, head).catch(() => null); // it is another officer's if the browser was paired again
    if (!bytes) continue;
    const kept = JSON.parse(new TextDecoder().decode(bytes));
    for (const [index, [token, name]] of kept.names.entries()) {
      if (contents[index]) keepFile(new File([await decrypt(key, contents[index])], name), token);
    }
    const doubt = kept.owner === owner ? [] : [[":restarted", "1"]];
    forms.set(kept.key, { ...kept.form, fields: [...kept.form.fields, ...doubt], isConfirmed: false });
    screen = kept.form.screen;
  }
  dropHeld();
  Object.assign(page, { entered: "", owner, secret, lockS });
  tell("fileschange");
  deliver(screen);
}
