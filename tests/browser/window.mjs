// Drives the page for test_window.py. Each line of input names a scene; each line of output is [result, errors].
import { createInterface } from "node:readline";
import axe from "axe-core";
import { chromium } from "playwright-core";

const [executablePath, shots] = process.argv.slice(2);
const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
const context = await browser.newContext({ viewport: { width: 1366, height: 768 } });
context.setDefaultTimeout(60_000);
await context.addInitScript(() => (window.setInterval = () => 0)); // so a screen renews only because something arrived
const page = await context.newPage();
const errors = [];
page.on("pageerror", error => /Failed to fetch/.test(error.message) || errors.push(error.stack));
page.on("console", message => /Content Security/.test(message.text()) && errors.push(message.text()));
page.on("response", response => response.status() >= 500 && errors.push(`${response.status()} ${response.url()}`));

let origin, mine, hands, clicks, keys;
const open = path => page.goto(origin + path);
const see = selector => page.locator(selector).first().waitFor();
const type = text => page.keyboard.insertText(text);
const arrive = act => Promise.all([page.waitForEvent("load"), act()]);
const shoot = name => shots && page.screenshot({ path: `${shots}/${name}.png` });

async function press(key) {
  keys++;
  await page.keyboard.press(key);
}

// A click; or, by keys alone, Tab until it is there.
async function use(selector, key, options) {
  const target = page.locator(selector).first();
  if (hands !== "keys") return clicks++, target.click(options);
  for (let left = 80; !(await target.evaluate(one => one === document.activeElement)); left--) {
    if (!left) throw new Error(`Tab does not reach ${selector}`);
    await press("Tab");
  }
  if (key) await press(key);
}
const follow = selector => arrive(() => use(selector, "Enter"));

async function search(words) {
  await press("/");
  await type(words);
  await arrive(() => press("Enter"));
}

async function typeSeizure(drug) {
  await arrive(() => press("F4"));
  await see("[name=items]:focus");
  await type(drug);
  await press("Enter");
}

const READING_MS = 700; // a summary ignores the keys and taps that come sooner

async function signWithSummary() {
  await press("Control+Enter");
  await see("dialog[open] .summary");
  await page.waitForTimeout(READING_MS);
  await arrive(() => press("Enter"));
}

async function address(kind, field, text) {
  await follow(`#write [href='/new/${kind}']`);
  await see(`[name=${field}]:focus`);
  await type(text);
  await use("[name=to][value=oct]", "Space");
  await follow("#writing .primary");
  await see(`h1:has-text("${text}")`);
}

async function settle(selector, act) {
  const card = `#${await page.locator(selector).first().getAttribute("id")}`;
  await act(card);
  await page.locator(card).waitFor({ state: "detached" });
}

const TASKS = {
  "is this plate known": () => search("01 B 204 CA").then(() => see("#hits :text('01B204CA')")),
  "what needs me": () => see("#alarms [data-unread]").then(() => see("#waiting [id^=question]")),
  acknowledge: () => settle("#alarms [data-open][data-unread]", card => use(`${card} .acknowledge button`, "Enter")),
  answer: () => settle("#waiting [id^=question]", async card => {
    await use(`${card} [name=answer]`);
    await type("Ha, 22:10 da o‘tdi.");
    await arrive(() => press("Enter"));
  }),
  async "write a seizure"() {
    await typeSeizure("geroin 24,35 kg");
    await see(".line + .line > [name=items]:focus");
    for (const line of ["", "Сариосиё пости", "", "01 b 204 ca", ""]) {
      if (line) await type(line);
      await press("Enter");
    }
    await type("Saidov Rustam");
    await signWithSummary();
    await see("h1:has-text('24.35')");
    mine = new URL(page.url()).pathname;
  },
  "ask a unit": () => address("rfi", "question", "Who owns 10H482KA?"),
  "a record's history": () => follow("#answers a").then(() => see("#history :text('2-114')")),
  async "correct mine"() {
    await open(mine);
    await use("#more-actions > summary", "Enter");
    await follow("#correct");
    await use("[name=items]", null, { clickCount: 3 });
    await type("geroin 24,41 kg kukun");
    await signWithSummary();
    await see("#history li:nth-child(2):has-text('24.41')");
    await shoot("corrected");
  },
  "send an alert, see who read it": () => address("alert", "instruction", "The driver fled").then(() => see("#progress :text('✓')")),
  "how much was seized where": () => follow("nav [href='/picture']").then(() => see("#by-region")),
};

// What axe finds on this screen, and whether it is wider than the window.
async function faults(name) {
  await shoot(name);
  await page.evaluate(axe.source);
  const found = await page.evaluate(async () => [
    ...(await axe.run({ resultTypes: ["violations"], preload: false })).violations.map(one => `${one.id} ${one.nodes[0].html}`),
    ...(document.documentElement.scrollWidth > innerWidth ? ["cut"] : []),
  ]);
  return found.map(fault => `${name}: ${fault}`);
}

async function look(language, colorScheme, width) {
  await page.setViewportSize({ width, height: 768 });
  await page.emulateMedia({ colorScheme });
  await page.click(".menu .plain");
  await arrive(() => page.click(`[name=language][value=${language}]`));
}

const SCENES = {
  ready: () => null,
  textOf: selector => page.innerText(selector),

  async enter(ticket, passphrase) {
    await page.goto(ticket, { waitUntil: "commit" });
    await see("[type=password]:focus");
    origin = new URL(page.url()).origin;
    const found = await faults("entrance");
    await type(passphrase);
    await press("Enter");
    await see("#waiting");
    return found;
  },

  async task(name, how) {
    await open("/");
    [hands, clicks, keys] = [how, 0, 0];
    await TASKS[name]();
    hands = "mouse";
    return [clicks, keys];
  },

  async inspect(language, scheme, width) {
    const found = [];
    const check = async name => found.push(...(await faults(`${language}-${name}`)));
    await look(language, scheme, width);
    for (const path of ["", "board", "picture", "handover", "custody", "review", "new/alert"]) {
      await open(`/${path}`);
      await check(path.replace("/", "-") || "now");
    }
    await typeSeizure("geroin 1.020 kg");
    await see("[data-choice]:focus");
    await check("seizure");
    await search("01B204CA");
    await check("found");
    await follow("#hits li:last-child a");
    await check("record");
    await follow("[value='Vehicle:01B204CA']");
    await check("links");
    await look("en", "light", 1366);
    return found;
  },

  async chart() {
    const count = () => page.locator("#chart.placed .entity:not(.outside)").count();
    await search("01B204CA");
    await follow("[name=entity]");
    const first = await count();
    await follow(".entity.Vehicle:not(:has(.whole)) use");
    await follow("#selected [name=entity]");
    const followed = await count();
    while (await page.locator("#widen").count()) await follow("#widen");
    const folded = await count();
    await follow("#folded a");
    const widened = await count();
    await shoot("chart");
    const measures = await page.evaluate(() => {
      const boxes = [...document.querySelectorAll(".entity")].map(one => one.getBoundingClientRect());
      const meet = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
      const label = document.querySelector(".entity text:not(.note, .warning)");
      return {
        overlaps: boxes.filter(a => boxes.some(b => meet(a, b))).length,
        letterPx: parseFloat(getComputedStyle(label).fontSize) * label.getScreenCTM().a,
      };
    });
    const paper = await page.pdf({ preferCSSPageSize: true, path: shots ? `${shots}/chart.pdf` : undefined });
    await page.press("#until", "Home");
    const sheets = paper.toString("latin1").match(/\/Type \/Page\b/g).length;
    return { first, followed, folded, widened, ...measures, sheets, earliest: await count() };
  },

  beginAnswer: text => open("/").then(() => page.click("[name=answer]")).then(() => type(text)),
  goOnTyping: text => type(text).then(() => page.inputValue("[name=answer]")),
  expect: text => page.evaluate(text => {
    window.appeared = new Promise((resolve, reject) => {
      const check = () => document.body.textContent.includes(text) && resolve(Date.now());
      new MutationObserver(check).observe(document.body, { subtree: true, childList: true });
      setTimeout(reject, 60_000, new Error(`${text} did not appear`));
    });
  }, text),
  appeared: () => page.evaluate(() => window.appeared),

  // A browser without a screen never hides a window, so this says it in the browser's place.
  hide: value => page.evaluate(value => {
    Object.defineProperty(document, "hidden", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
    return document.title;
  }, value),
  async titleChanges(title) {
    for (let left = 600; (await page.title()) === title; await page.waitForTimeout(100)) if (!left--) throw new Error(title);
  },

  async seal() {
    await open("/new/person");
    await page.fill("[name=names]", "Lochin");
    await page.fill("[name=':readers']", "oct");
    const buffer = await page.screenshot({ clip: { x: 0, y: 0, width: 300, height: 200 } });
    await page.setInputFiles("[type=file]", { name: "сурат.png", mimeType: "image/png", buffer });
    await page.click("#writing .primary");
    const seen = { dialog: await page.innerText("dialog[open]"), faults: await faults("readers") };
    await press("Escape");
    seen.keptText = await page.inputValue("[name=names]");
    await page.click("#writing:not([aria-busy]) .primary");
    await see("dialog[open]");
    await page.waitForTimeout(READING_MS);
    await follow("dialog button:text-is('Sign it as shown')");
    seen.photoWidth = await page.locator(".photo").evaluate(photo => photo.decode().then(() => photo.naturalWidth));
    await shoot("sealed");
    await page.click(".photo");
    seen.faults.push(...(await faults("photo")));
    return seen;
  },

  async lock() {
    await open("/");
    await search("01B204CA");
    const other = await context.newPage();
    await other.goto(page.url());
    const texts = [await other.content()];
    await other.click("nav [href='/picture']");
    await other.click("[data-printable]");
    await other.frameLocator("#viewer iframe").locator("h1").first().waitFor();
    await open("/board");
    await page.click("[action='/lock'] button");
    for (const each of context.pages()) await each.locator("[type=password]").waitFor();
    while (!page.url().includes("/found/")) await page.goBack();
    return [...texts, await other.content(), await page.content()];
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...rest] = JSON.parse(line);
  const result = await Promise.resolve(SCENES[name](...rest)).catch(async error => {
    errors.push(error.stack);
    await shoot(`failed-${name}`);
  });
  console.log(JSON.stringify([result, errors.splice(0)]));
}
await browser.close();
