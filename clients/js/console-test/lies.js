// A server that lies gets no green mark.

import assert from "node:assert/strict";
import { test } from "node:test";
import { marks, tab, textOf, visit } from "./browser.js";
import { single } from "./servers.js";

/**
 * @typedef {{value: string | null, timestamp: number, author_name: string, kind: string}} Listed
 * @typedef {{entries: Listed[], revisions: Listed[], count: number}} Answer
 */

const LIST = "table?table=payments&prefix=acme/2026-03/";
const RECORD = "record?table=payments&key=acme/2026-03/P-1042";

/** @param {Listed} entry */
const cheaper = (entry) => Object.assign(entry, { value: btoa(atob(String(entry.value)).replace("480.00", "470.00")) });

/** @type {[string, string, string, (answer: Answer) => unknown][]} What, where, the route, and the lie. */
const IN_PLAIN_ANSWERS = [
  ["another amount", LIST, "scan", ({ entries }) => cheaper(entries[0])],
  ["a missing record", LIST, "scan", ({ entries }) => entries.splice(1, 1)],
  ["a missing last record", LIST, "scan", ({ entries }) => entries.pop()],
  ["a false erasure", LIST, "scan", ({ entries }) => Object.assign(entries[0], { value: null })],
  ["a sum without a record", LIST + "&sum=amount", "scan", ({ entries }) => entries.shift()],
  ["another author", RECORD, "history/*", ({ revisions }) => Object.assign(revisions[1], { author_name: "maria" })],
  ["another time", RECORD, "history/*", ({ revisions }) => revisions[1].timestamp++],
  ["a hidden first value", RECORD, "history/*", ({ revisions }) => revisions.shift()],
  ["a hidden last change", RECORD, "history/*", ({ revisions }) => revisions.pop()],
];

/** @type {typeof IN_PLAIN_ANSWERS} */
const IN_EVIDENCE = [
  ["another amount", LIST, "state/scan", ({ entries }) => cheaper(entries[0])],
  ["a missing record", LIST, "state/scan", ({ entries }) => entries.splice(1, 1)],
  ["a missing last record", LIST, "state/scan", ({ entries }) => entries.pop()],
  ["a sum without a record", LIST + "&sum=amount", "state/scan", ({ entries }) => entries.shift()],
  [
    "another amount in a search",
    "table?table=payments&field=amount&test=min&value=9000",
    "find",
    ({ entries }) => cheaper(entries[0]),
  ],
  ["a hidden first value", RECORD, "state/history/*", ({ entries }) => entries.shift()],
  ["a hidden last change", RECORD, "state/history/*", ({ entries }) => entries.pop()],
];

/**
 * Changes the real answers of a route.
 *
 * @param {import("./browser.js").Page} page
 * @param {string} route
 * @param {(answer: Answer) => unknown} change
 */
async function lie(page, route, change) {
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.route(`**/api/v1/${route}?*`, async (asked) => {
    const response = await asked.fetch();
    const json = await response.json();
    if (response.ok()) {
      change(json);
    }
    await asked.fulfill({ response, json });
  });
}

test("a page of a proved table takes nothing from plain answers", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  const honest = new Map();
  for (const address of new Set(IN_PLAIN_ANSWERS.map(([, where]) => where))) {
    await visit(page, address);
    assert.match(await marks(page), /^proved( proved)?$/, address);
    honest.set(address, [await marks(page), await textOf(page)]);
  }
  for (const [what, address, route, change] of IN_PLAIN_ANSWERS) {
    await lie(page, route, change);
    await visit(page, address);
    assert.deepEqual([await marks(page), await textOf(page)], honest.get(address), what);
  }
});

test("a page with false evidence shows an error, and no record", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  for (const [what, address, route, change] of IN_EVIDENCE) {
    await lie(page, route, change);
    await visit(page, address);
    assert.match(await page.locator("main .notice.bad").innerText(), /proof is not valid|no receipt confirms/i, what);
    assert.equal(await marks(page, ".mark"), "", what);
  }

  await page.unrouteAll({ behavior: "ignoreErrors" });
  const other = await server.admin.requestText("receipt/acme", { query: { table: "customers" } });
  await page.route("**/api/v1/receipt/*table=payments*", (asked) => asked.fulfill({ body: other }));
  await visit(page, RECORD);
  assert.match(await textOf(page), /The proof does not match.*The receipt is for another entry/);
  assert.equal(await marks(page, ".mark"), "");
});
