// The hands and eyes of tests/support/browser.py, in Chromium or Firefox.
// Each line of input is [action, ...arguments]; each line of output is [result, errors].
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import axe from "axe-core";
import puppeteer from "puppeteer-core";

const WAIT_MS = 60_000;
const [endpoint, protocol] = process.argv.slice(2);
const connect = () => puppeteer.connect({ browserWSEndpoint: endpoint, protocol, defaultViewport: null });
let browser = await connect();
const errors = [];

// Repeats a look until it gives something. A look fails while one screen replaces another.
async function until(what, look) {
  let failure = "";
  for (const end = Date.now() + WAIT_MS; Date.now() < end; await sleep(100)) {
    const seen = await look().catch(error => void (failure = error.message));
    if (seen) return seen;
  }
  throw new Error(`${what} did not appear ${failure}`);
}

const findWindow = () => until("the window", async () => {
  for (const candidate of await browser.pages()) {
    if (await candidate.evaluate(() => document.title.endsWith("· hamkor"))) return candidate;
  }
});
let page = await findWindow();
// Puppeteer clicks from a script world of its own, which it may fail to make while Chromium opens the first screen.
// It ignores that failure, and the first click then times out. So connect again, now that the screen is there.
if (protocol === "cdp") {
  await browser.disconnect();
  browser = await connect();
  page = await findWindow();
}
// Browsers report a request that a navigation or a stopped server has cut off as an error of the page.
const CUT_OFF = /Failed to fetch|NetworkError|AbortError|establish a connection to the server|interrupted while the page/;
page.on("pageerror", error => CUT_OFF.test(error.message) || errors.push(error.message));
page.on("console", message => /Content.Security/.test(message.text()) && errors.push(message.text()));
await page.setViewport({ width: 1366, height: 768 });
await page.evaluateOnNewDocument(() => {
  window.mayRing = navigator.getAutoplayPolicy?.("audiocontext") ?? "allowed"; // before any click on this screen
  // An officer confirms each summary of what will be signed, unless a test wants to look at it.
  const confirm = () => window.readsSummary || document.querySelector("dialog[open]:has(.summary) [name=':answer'][autofocus]")?.click();
  new MutationObserver(confirm).observe(document, { subtree: true, attributeFilter: ["open"] });
  const { start } = OscillatorNode.prototype;
  OscillatorNode.prototype.start = function ring() {
    document.documentElement.dataset.rang = window.mayRing;
    start.call(this);
  };
});

// The first visible element that matches the selector and has the text, once the screen's scripts have run.
const find = (selector, text = "") => until(`${selector} ${text}`, async () => {
  const handle = await page.evaluateHandle((selector, text) => {
    const fits = one => one.checkVisibility() && (one.innerText ?? one.textContent).includes(text);
    return document.readyState === "complete" ? [...document.querySelectorAll(selector)].find(fits) : null;
  }, selector, text);
  return handle.asElement();
});

const ACTIONS = {
  see: async (selector, text) => (await find(selector, text)).evaluate(one => one.innerText ?? one.textContent),
  gone: selector => until(`the end of ${selector}`, () => page.evaluate(one => !document.querySelector(one), selector)),
  run: script => page.evaluate(script),
  type: text => page.keyboard.type(text),
  upload: async (selector, path) => (await find(selector)).uploadFile(path),
  resize: (width, height = width < 600 ? 844 : 768) => page.setViewport({ width, height }),
  shoot: path => page.screenshot({ path }).then(() => null),
  fail: address => page.goto(address).then(() => Promise.reject(new Error(`${address} opened`)), () => null),
  arrive: () => until("the next screen", () => page.evaluate(() => !window.isOld)),

  // A live screen may replace an element between finding and clicking it. Nothing was clicked then.
  async click(selector, text, offset) {
    const element = await find(selector, text);
    await element.evaluate(one => one.scrollIntoView({ block: "center" }));
    // A summary ignores a tap that comes before anybody can have read it.
    await element.evaluate(one => one.closest("dialog:has(.summary, .review)") && new Promise(done => setTimeout(done, 700)));
    await element.click(offset ? { offset } : {}).catch(error => {
      if (!error.message.includes("detached from document")) throw error;
      return ACTIONS.click(selector, text, offset);
    });
  },

  // The second tap lands on what the first has brought up.
  async tapTwice(selector, text, second) {
    await ACTIONS.click(selector, text);
    await (await page.waitForSelector(second)).click();
    await new Promise(done => setTimeout(done, 300));
  },

  async press(keys) {
    const [key, ...held] = keys.split("+").reverse();
    for (const modifier of held) await page.keyboard.down(modifier);
    await page.keyboard.press(key);
    for (const modifier of held) await page.keyboard.up(modifier);
  },

  // What axe finds on this screen, and whether it is wider than the window.
  async faults() {
    await page.evaluate(axe.source);
    return page.evaluate(async () => [
      ...(await axe.run({ resultTypes: ["violations"], preload: false, iframes: false })).violations.map(one => `${one.id} ${one.nodes[0].html}`),
      ...(document.documentElement.scrollWidth > innerWidth ? ["cut"] : []),
    ]);
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...rest] = JSON.parse(line);
  const result = await ACTIONS[name](...rest).catch(error => void errors.push(error.stack));
  console.log(JSON.stringify([result ?? null, errors.splice(0)]));
}
await browser.close();
