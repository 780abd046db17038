// The driver of the conformance kit for the console. It reports only what stands under a mark that claims a proof.
// Its argument is the path of Chromium.

import { chromium } from "playwright-core";
import { ledgerOf, serve } from "./tasks.js";

/** @import { Outcome, Question, Row } from "./tasks.js" */

const TRUST = "blockdb trust / ";

/** @param {Question} question */
function addressOf({ call, table, key, at, view }) {
  return call === "get" || call === "history"
    ? `#/record?${new URLSearchParams({ table, key })}`
    : `#/table?${new URLSearchParams({ table, prefix: key, at: at ?? "", sum: call === "sum" ? "amount" : "" })}&${view ?? ""}`;
}

/**
 * Runs in the page. Opens an address, and waits for the end of all checks.
 *
 * @param {{address: string, items: Record<string, string>, clears: boolean}} visit
 */
async function show({ address, items, clears }) {
  if (clears) {
    localStorage.clear();
  }
  Object.assign(localStorage, items);
  history.replaceState(null, "", address);
  dispatchEvent(new HashChangeEvent("hashchange"));
  while (document.querySelector("[aria-busy=true], [data-state=checking]")) {
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  // Only its dialog says why something is not checked.
  document.querySelector("[data-state=unchecked]")?.dispatchEvent(new Event("click"));
  return /** @type {Record<string, string>} */ ({ ...localStorage });
}

/**
 * Runs in the page.
 *
 * @param {Question} question
 * @returns {Omit<Outcome, "checkpoints">}
 */
function read({ call, key }) {
  /** @type {(selector: string, within?: ParentNode) => HTMLElement[]} */
  const all = (selector, within = document) => /** @type {HTMLElement[]} */ ([...within.querySelectorAll(selector)]);
  /** @type {(selector: string, within?: ParentNode) => string} */
  const text = (selector, within) => all(selector, within)[0]?.textContent.replace(/\s+/g, " ").trim() ?? "";
  const claim = ".mark:is([data-state=proved], [data-state=shards], [data-state=partly])";
  /** @type {(part: HTMLElement, amount?: string) => string} */
  const shownValue = (part, amount) =>
    amount ? `{"amount":${amount}}` : /(?<!that it was )erased/.test(part.textContent) ? "erased" : "withheld";
  /** @type {(part: HTMLElement) => string | undefined} A change shows the old amount, and then the new one. */
  const amountIn = (part) => /amount\s*(?:from\s*\d+\s*→\s*to\s*)?(\d+)/.exec(part.textContent)?.[1];
  /** @type {(part: HTMLElement) => string | null | undefined} */
  const timeIn = (part) => all("time", part)[0]?.getAttribute("datetime");

  /** @type {Record<string, () => Row[]>} */
  const readers = {
    get: () =>
      all(`[aria-labelledby=now]:has(${claim})`)
        .filter((card) => !/was deleted|has expired/.test(card.textContent))
        .map((card) => ({ key, value: shownValue(card, amountIn(card)), facts: "" })),
    history: () =>
      all(`.timeline li:has(${claim})`).map((event) => ({
        key,
        value: text("h3", event).startsWith("Deleted") ? "deleted" : shownValue(event, amountIn(event)),
        facts: `${timeIn(event)} ${text("h3", event).split(" by ")[1]}`,
      })),
    scan: () => {
      const column = all(".records thead th").findIndex((head) => head.textContent?.trim() === "amount");
      return all(`.records tbody tr:has(${claim})`).map((row) => ({
        key: text("th a", row),
        value: shownValue(row, all("th, td", row)[column]?.textContent.trim()),
        facts: `${timeIn(row)} ${text("td:last-child", row)}`,
      }));
    },
    sum: () =>
      all(`.totals:has(${claim})`).map((card) => ({
        key: "sum",
        value: text("dd", card).replace(/[,\s]/g, ""),
        facts: text(".figures", card),
      })),
  };
  const rows = readers[call]();
  const [mark] = all(`${{ sum: ".totals", scan: ".records" }[call] ?? "main"} ${claim}:not(.alone)`);
  const message = text("main");
  const why = text("dialog[open]");
  const withheld = call === "get" && rows[0]?.value === "withheld";
  const refused = /proof does not match/.test(message) || (!mark && /prove the time of a block/.test(message));
  const alarmed = withheld || refused || all(".refusal, [data-state=failed]").length > 0;
  const weak = mark?.dataset.state === "partly" && !/withheld/.test(mark.textContent);
  const unproved = weak ? ["time", "complete"] : mark?.dataset.state === "shards" ? ["transactions"] : [];
  return { end: alarmed ? "ALARM" : mark ? "ANSWER" : "ERROR", rows, unproved, message: why + message };
}

const browser = await chromium.launch({
  executablePath: process.argv[2],
  args: ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
  chromiumSandbox: process.getuid?.() !== 0,
});
const page = await browser.newPage({ reducedMotion: "reduce" });
page.setDefaultTimeout(240_000);
/** @type {string[]} */
const thrown = [];
page.on("pageerror", (error) => thrown.push(String(error.stack)));
let clients = 0;

await serve(async ({ url, token, keys, checkpoints, question, again }) => {
  if (clients === 0) {
    await page.goto(`${url}/console#/login`);
    await page.locator("main[aria-busy=false]").waitFor();
  }
  /** @type {Record<string, string>} */
  const items = token ? { "blockdb login /": JSON.stringify({ token, name: "somebody", expiresAt: 0 }) } : {};
  if (!again) {
    // The console makes new clients for another text of the keys. That is much quicker than a reload.
    items[`${TRUST}keys`] = keys.join("\n") + " ".repeat(clients++);
    for (const note of checkpoints) {
      items[TRUST + ledgerOf(note)] = note;
    }
  }
  const stored = await page.evaluate(show, { address: addressOf(question), items, clears: !again });
  const notes = Object.keys(stored).filter((item) => item.startsWith(TRUST) && item !== `${TRUST}keys`);
  const outcome = { ...(await page.evaluate(read, question)), checkpoints: notes.map((item) => stored[item]) };
  return thrown.length > 0 ? { ...outcome, end: "CRASH", message: thrown.splice(0).join("\n") } : outcome;
});
await browser.close();
