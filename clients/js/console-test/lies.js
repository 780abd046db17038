// A server that lies, or has rewritten its history, gets no green mark.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { marks, press, saved, settled, tab, textOf, visit } from "./browser.js";
import { rewritten, single } from "./servers.js";

/**
 * @typedef {{value: string | null, timestamp: number, author_name: string, kind: string}} Listed
 * @typedef {{entries: Listed[], revisions: Listed[], count: number}} Answer
 */

const LIST = "table?table=payments&prefix=acme/2026-03/";
const RECORD = "record?table=payments&key=acme/2026-03/P-1042";

/** @param {Listed} entry */
const cheaper = (entry) => Object.assign(entry, { value: btoa(atob(String(entry.value)).replace("480.00", "470.00")) });

/** @type {[string, string, string, (answer: Answer) => unknown, string][]} What, where, the route, the lie, and the marks. */
const LIES = [
  ["another amount", LIST, "scan", ({ entries }) => cheaper(entries[0]), "failed"],
  ["a missing record", LIST, "scan", ({ entries }) => entries.splice(1, 1), "failed"],
  ["a missing last record", LIST, "scan", ({ entries }) => entries.pop(), "failed"],
  ["a false erasure", LIST, "scan", ({ entries }) => Object.assign(entries[0], { value: null }), "failed"],
  ["a sum without a record", LIST + "&sum=amount", "scan", ({ entries }) => entries.shift(), "failed failed"],
  [
    "another amount in a search",
    "table?table=payments&field=amount&test=min&value=9000",
    "find",
    ({ entries }) => cheaper(entries[0]),
    "failed",
  ],
  [
    "another author",
    RECORD,
    "history/*",
    ({ revisions }) => Object.assign(revisions[1], { author_name: "maria" }),
    "failed",
  ],
  ["another time", RECORD, "history/*", ({ revisions }) => revisions[1].timestamp++, "failed"],
  ["a hidden first value", RECORD, "history/*", ({ revisions }) => revisions.shift(), "failed"],
  ["a hidden last change", RECORD, "history/*", ({ revisions }) => revisions.pop(), "outdated"],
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

test("a mark is green only if the proof matches the screen", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  for (const [what, address, route, change, expected] of LIES) {
    await lie(page, route, change);
    await visit(page, address);
    assert.equal(await marks(page), expected, what);
  }

  await lie(page, "ledger/batch", (answer) => {
    answer.count = 1;
    answer.entries.length = 1;
  });
  await visit(page, "record?table=payments&key=acme/2026-06/P-1901");
  await press(page, "Part of a transaction");
  assert.equal(await marks(page), "failed", "half of a transaction");

  await page.unrouteAll({ behavior: "ignoreErrors" });
  const other = await server.admin.requestText("receipt/acme", { query: { table: "customers" } });
  await page.route("**/api/v1/receipt/*table=payments*", (asked) => asked.fulfill({ body: other }));
  await visit(page, RECORD);
  assert.equal(await marks(page, ".mark"), "failed failed failed failed", "the receipt of another record");
  await page.locator(".mark:not(.alone)").click();
  await page.getByRole("dialog").getByText("The receipt is for another entry").waitFor();
});

test("with a pin, the console refuses a rewritten history and another key", async (t) => {
  const [server, forger] = await Promise.all([single, rewritten]);
  const page = await tab(t, server, server.token);
  await visit(page, "trust");
  await press(page, "Pin the server’s key");
  await page.getByText("Pinned in this browser").waitFor();
  const [key, checkpoint] = [await saved(page, "Save the key"), await saved(page, "Save the checkpoint")];
  await visit(page, RECORD);
  assert.match(await textOf(page), /Nothing is missing · by your pinned key/);

  // The same address now leads to a longer history with the same key.
  const blocks = Number((await readFile(checkpoint, "utf8")).split("\n")[1]);
  for (let i = 0; i < blocks + 10; i++) {
    await forger.admin.put(`forged-${i}`, "paid");
  }
  await page.route("**/api/v1/**", async (asked) => {
    const response = await asked.fetch({ url: asked.request().url().replace(server.url, forger.url) });
    await asked.fulfill({ response });
  });
  await visit(page, "record?key=forged-1");
  assert.match(await textOf(page), /^This server has rewritten its history/);
  assert.equal((await readFile(await saved(page, "Save the contradiction"), "utf8")).match(/^—/gm)?.length, 2);

  // Somebody who has the owner's files needs no earlier visit.
  const second = await tab(t, forger, forger.token);
  await visit(second, "trust");
  await second.getByRole("textbox", { name: "Key" }).fill("blockdb/not+a+key");
  await press(second, "Pin");
  assert.match(await textOf(second), /Nothing is pinned.*This is not a verifier key/);
  await second.getByLabel("File with the key").setInputFiles(key);
  await second.getByLabel("File with the checkpoint").setInputFiles(checkpoint);
  await second.waitForFunction(() =>
    [...document.querySelectorAll("textarea")].every(({ value }) => value.endsWith("\n")),
  );
  await press(second, "Pin");
  await second.getByText("The server contradicts what you have pinned").waitFor();
  await press(second, "Remove the pin");
  await press(second, "Yes, remove it");
  await second.getByText("Nothing is pinned").waitFor();

  await press(second, "Pin the server’s key");
  await second.getByText("Pinned in this browser").waitFor();
  await forger.admin.request("ledger/keys/rotate", { body: {} });
  await forger.admin.put("after the rotation", "paid");
  await forger.admin.request("ledger/checkpoints");
  await second.goto("/#/tables");
  await settled(second);
  assert.match(await textOf(second), /^This server does not prove that it has your pinned key/);
});

test("the overview reports damage, and an anchor that knows another history", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  /** @type {object} */
  const real = await server.admin.request("/health");
  const anchor = { anchor: "notary", shard: 0, state: "inconsistent", accepted_at: 1_767_225_600_000_000, problem: "" };
  /** @type {[object, RegExp][]} */
  const reports = [
    [
      { integrity_verified: false, integrity: "DAMAGE was found at 2026-01-02T00:00:00Z" },
      /The history is damaged.* Last verified 2 Jan 2026/,
    ],
    [{ anchors: [anchor] }, /An anchor knows another history.* Last anchored 1 Jan 2026.* to notary/],
  ];
  for (const [report, words] of reports) {
    await page.route(server.url + "/health", (asked) => asked.fulfill({ json: { ...real, ...report } }));
    await visit(page, "");
    assert.match(await textOf(page), words);
  }
});
