// The auditor's first question: what was changed or deleted after the books were closed, and by whom?

import assert from "node:assert/strict";
import { test } from "node:test";
import { formatTime } from "../src/find/times.js";
import {
  changedKeys,
  keysOf,
  marks,
  mustBeAccessible,
  PLAIN_HOST,
  press,
  savedEvidence,
  settled,
  tab,
  textOf,
  verdictOf,
  visit,
} from "./browser.js";
import { demo, sharded, single, tokenOfNew } from "./servers.js";

test("an auditor finds the late change and the deleted invoice without a key, and checks the evidence offline", async (t) => {
  const server = await demo();
  const page = await tab(t, server, server.token);
  /** @type {(table: string, label: string, option: string) => Promise<void>} */
  const searchAfterTheQuarter = async (table, label, option) => {
    await visit(page, "tables");
    await press(page, table);
    await press(page, "Changes");
    await page.getByLabel("After the end of").fill("2026-03-31");
    await page.getByLabel(label, { exact: true }).selectOption(option);
    await press(page, "Search");
  };
  await searchAfterTheQuarter("payments", "By", "jonas");
  assert.deepEqual(await changedKeys(page), ["acme/2026-03/P-1042"]);
  assert.match(await textOf(page), /P-1042 Changed by jonas 9 Apr 2026.* amount from 12480\.00 → to 10480\.00/);
  assert.equal(await marks(page, ".mark"), "partly proved");
  await page.getByLabel("Key begins with").fill("acme/");
  await press(page, "Search");
  await press(page, "Prove that the list is complete");
  assert.equal(await marks(page, ".mark"), "proved proved");
  await press(page, "Records");
  const payments = await savedEvidence(page);

  await searchAfterTheQuarter("invoices", "Show", "deletions");
  assert.match(await textOf(page), / 1 record .*INV-2184 Deleted by jonas 6 May 2026.* amount 7350\.00/);
  await mustBeAccessible(page, "the changes");
  await press(page, (await changedKeys(page))[0]);
  const invoice = await savedEvidence(page);

  for (const order of ["", "&descending=yes"]) {
    await visit(page, `table?table=invoices&prefix=cobalt/2026-06/D&at=2026-06-10${order}`);
    assert.deepEqual(
      [await keysOf(page), await marks(page)],
      [["cobalt/2026-06/DRAFT-1"], "proved"],
      "it has expired since",
    );
  }

  assert.equal(await verdictOf(page, invoice), "outcome valid");
  assert.match(await textOf(page), /7350\.00.* 2026-05-06 .* Deleted by jonas/);
  assert.equal(await verdictOf(page, payments), "outcome valid");
  assert.match(
    await textOf(page),
    /Summary Records 31 Unchanged 30 Changed 1 .* 42,218\.90 .* 40,218\.90 .* → 10480\.00 jonas 2026-04-09/,
  );
  assert.equal(await page.locator("[aria-label='Unchanged records'] tbody tr").count(), 30);
});

test("with shards, the overview, a list and the changes show what was deleted or changed back", async (t) => {
  const server = await sharded;
  const table = "prices";
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  for (const [key, price] of ["a1", "a2", "a1", "b5", "b", "c6", "c", "c7"]) {
    await (price ? server.admin.put(key, `{"price":${price}}`, { table }) : server.admin.delete(key, { table }));
  }
  const page = await tab(t, server, server.token);
  await visit(page, "");
  await press(page, "Corrections and deletions");
  assert.match(await textOf(page), / b in prices Deleted by root .* a in prices Changed by root/);
  await visit(page, "changes?table=prices");
  assert.match(await textOf(page), /price from 1 → to 2 .* price from 2 → to 1/);

  // A server that hides the changes gets no tick, and the proof finds them.
  await page.route("**/api/v1/diff?*", async (asked) =>
    asked.fulfill({ json: { ...(await (await asked.fetch()).json()), changes: [] } }),
  );
  await visit(page, "changes?table=prices");
  assert.deepEqual([await changedKeys(page), await marks(page)], [[], "unchecked"]);
  await press(page, "Prove that the list is complete");
  assert.deepEqual([await changedKeys(page), await marks(page)], [["a", "b", "c"], "shards"]);
  await page.unrouteAll();

  await visit(page, "table?table=prices&sum=price");
  await page.getByLabel("Show deleted records").check();
  await settled(page);
  assert.match(
    await textOf(page),
    /Sum of price 8 .* 1 deleted record .* b deleted 5 .* 2 records .* a changed 1 .* c changed 7/,
  );
});

test("at the moment of a commit over shards, the records that were written later have their times", async (t) => {
  const server = await sharded;
  const table = "transfers";
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  const keys = [..."abcdefghijkl"];
  const { timestamp } = await server.admin.batch(keys.map((key) => ({ type: "put", table, key, value: "1" })));
  const page = await tab(t, server, server.token);
  const times = () =>
    page.locator(".records tbody time").evaluateAll((all) => all.map((time) => time.getAttribute("datetime")));
  await visit(page, `table?table=${table}&at=${formatTime(BigInt(timestamp))}`);
  assert.deepEqual([await keysOf(page), await marks(page)], [keys, "shards"]);
  const written = await Promise.all(keys.map((key) => server.admin.get(key, { table })));
  assert.deepEqual(
    (await times()).map((time) => Date.parse(time ?? "")),
    written.map((entry) => Math.floor(Number(entry?.timestamp) / 1000)),
  );
});

test("the changes show a new expiry, and tell two authors of one name apart", async (t) => {
  const server = await sharded;
  const table = "offers";
  await server.admin.createTable(table, { policy: "versioned" });
  for (const ttlSeconds of [undefined, 86_400, undefined]) {
    await server.admin.put("a", '{"price":1}', { table, ttlSeconds });
  }
  for (let i = 0; i < 2; i++) {
    /** @type {{principal: {id: string}}} */
    const { principal } = await server.admin.request("auth/principals", { method: "POST", body: { name: "twin" } });
    await server.admin.request(`auth/principals/${principal.id}`, { method: "DELETE" });
  }
  const page = await tab(t, server, server.token);
  await visit(page, "changes?table=offers");
  assert.match(await textOf(page), /Valid until .* It no longer expires/);
  assert.equal(await page.locator("option", { hasText: /twin \(\w{16}\)/ }).count(), 2);
  await press(page, "Records");
  assert.equal(await verdictOf(page, await savedEvidence(page)), "outcome partly");
  assert.match(await page.locator("[aria-label='Changes']").innerText(), /Valid until/);
});

test("the pages and the evidence name the end user beside the program", async (t) => {
  const server = await sharded;
  const table = "quotes";
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  await server.admin.put("a", '{"price":1}', { table, onBehalfOf: "ann", reference: "T-17" });
  await server.admin.put("b", '{"price":2}', { table, onBehalfOf: "bob" });
  await server.admin.put("c", '{"price":3}', { table, onBehalfOf: 'eve", through root', reference: "1, by root" });
  const ann = /ann, through [a-z]+, reference T-17/;
  const eve = /"eve"", through root", through [a-z]+, reference "1, by root"/;
  const page = await tab(t, server, server.token);
  await visit(page, "changes?table=quotes&kind=all");
  await page.getByLabel("On behalf of").fill("ann");
  await press(page, "Search");
  assert.match(await textOf(page), /1 record .*on behalf of ann/);
  assert.match(await textOf(page), ann);
  assert.doesNotMatch(await textOf(page), /bob/);
  for (const address of ["table?table=quotes", "record?table=quotes&key=a"]) {
    await visit(page, address);
    assert.match(await textOf(page), ann);
  }
  assert.equal(await verdictOf(page, await savedEvidence(page)), "outcome valid");
  assert.match(await page.locator("body").innerText(), ann);
  const second = await tab(t, server, server.token);
  await visit(second, "record?table=quotes&key=c");
  assert.match(await textOf(second), eve);
  assert.equal(await verdictOf(second, await savedEvidence(second)), "outcome valid");
  assert.match(await second.locator("body").innerText(), eve);
});

test("on plain HTTP, an auditor gets a list without marks, and evidence that checks itself", async (t) => {
  const server = await single;
  const token = await tokenOfNew(server, { name: "remote-auditor", role: "auditor" });
  const page = await tab(t, { ...server, url: server.url.replace("127.0.0.1", PLAIN_HOST) }, token, { pinned: false });
  await visit(page, "table?table=payments");
  await press(page, "all keys with their changes");
  assert.match(await textOf(page), /plain HTTP, so nothing is checked.* Changed by jonas/);
  await page.getByText("25 of 176 records").waitFor();
  assert.match(await marks(page, ".mark"), /^(unchecked ?){26}$/);
  await press(page, "acme/2026-03/P-1042");
  await press(page, "See who has changed the record");
  assert.equal(await verdictOf(page, await savedEvidence(page)), "outcome doubtful");
  assert.match(await textOf(page), /Genuine open \d+ values withheld .* Changed by jonas/);
});

test("a search for an end user warns of entries by several users, and proves no list", async (t) => {
  const server = await sharded;
  const table = "queued";
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  for (const [key, onBehalfOf] of ["una", "una", "several users"].entries()) {
    await server.admin.put(String(key), "{}", { table, onBehalfOf });
  }
  const page = await tab(t, server, server.token);
  await visit(page, `changes?table=${table}&for=una&complete=yes`);
  assert.deepEqual(await changedKeys(page), ["0", "1"]);
  assert.match(await textOf(page), /The filter leaves out entries by 'several users'/);
  assert.match(await marks(page, ".mark"), /^(unchecked ?)+$/);
  await visit(page, `activity?table=${table}&for=una`);
  assert.match(await textOf(page), /The filter leaves out entries by 'several users'/);
});
