// Adding and deleting a record, and the server's state on the overview.

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { dialogOf, mustBeAccessible, press, settled, tab, textOf, visit } from "./browser.js";
import { serve, sharded, single, tokenOfNew, work } from "./servers.js";

/** @typedef {import("./browser.js").Page} Page */

/**
 * Fills in the open form, and goes on to its confirmation.
 *
 * @param {Page} page
 * @param {Record<string, string>} fields
 */
async function review(page, fields) {
  for (const [name, text] of Object.entries(fields)) {
    await page.locator(`dialog [name=${name}]`).fill(text);
  }
  await press(page, "Review");
}

/** @type {(page: Page, name: string) => Promise<boolean>} */
const offers = (page, name) => page.getByRole("button", { name, exact: true }).isVisible();

test("a record is added and deleted after confirmations, and never over somebody else's write", async (t) => {
  const server = await sharded;
  const table = "suppliers";
  await server.admin.request("tables", { body: { name: table, policy: "versioned", erasable: true, keep: "1y" } });
  const stored = async () => (await server.admin.get("s/ä", { table }))?.text();
  const page = await tab(t, server, server.token);
  await visit(page, "table?table=suppliers");
  await press(page, "Add a record");
  await mustBeAccessible(page, "the form that adds a record");
  await review(page, { key: "s/ä ", value: "{fee: 1}" });
  assert.match(await dialogOf(page), /ends with a space.*not valid JSON/);
  await press(page, "Back");
  await review(page, { key: "s/ä", value: '{"fee":\n10.50}', reference: "T-1" });
  assert.match(await dialogOf(page), /fee 10\.50 The table is versioned.*erase the value after 1 year.*“T-1”/);
  assert.doesNotMatch(await dialogOf(page), /space|JSON|creates it/);
  await mustBeAccessible(page, "the confirmation of a new record");
  assert.equal(await stored(), undefined);
  await press(page, "Yes, add the record");
  await page.getByRole("heading", { name: "s/ä" }).waitFor();
  await settled(page);
  assert.equal(await stored(), '{"fee":\n10.50}');
  assert.match(await textOf(page), /Created by root, reference T-1/);

  await press(page, "Delete the record");
  await review(page, {});
  assert.match(await dialogOf(page), /Deleting does not erase.*unless they are erased/);
  await server.admin.put("s/ä", "newer", { table });
  await press(page, "Yes, delete the record");
  assert.match(await dialogOf(page), /Nothing was deleted, because somebody has changed this record/);

  await visit(page, "table?table=suppliers");
  await press(page, "Add a record");
  await review(page, { key: "s/ä", value: "again" });
  await press(page, "Yes, add the record");
  assert.match(await dialogOf(page), /Nothing was added, because the table already has a record with this key/);
  assert.equal(await stored(), "newer");

  await press(page, "Cancel");
  await press(page, "s/ä");
  await press(page, "Delete the record");
  await review(page, { reference: "T-2" });
  await mustBeAccessible(page, "the confirmation of a deletion");
  await press(page, "Yes, delete the record");
  assert.equal(await stored(), undefined);
  assert.match(await textOf(page), /This record was deleted.*Deleted by root, reference T-2/);
  assert.equal(await offers(page, "Delete the record"), false);
});

test("a record in an unknown table warns that it creates a write-once table", async (t) => {
  const server = await serve("implicit", ["--port", "0"]);
  const page = await tab(t, server, server.token);
  for (const [outcome, value] of /** @type {const} */ ([
    [/There is no table “memos”\. This write creates it.*write-once: nobody can ever change.*not erasable/, "first"],
    [/^(?!.*creates it).*write-once: nobody can ever change/, "second"],
  ])) {
    await visit(page, "tables");
    await press(page, "Add a record");
    await review(page, { table: "memos", key: "m1", value });
    assert.match(await dialogOf(page), outcome);
    await press(page, "Yes, add the record");
    if (value === "first") {
      await page.getByRole("heading", { name: "m1" }).waitFor();
      assert.equal(await offers(page, "Delete the record"), false);
    }
  }
  assert.match(await dialogOf(page), /Nothing was added/);
  assert.equal((await server.admin.get("m1", { table: "memos" }))?.text(), "first");

  await review(page, { table: "_tables" });
  assert.match(await dialogOf(page), /reserved for system tables/);
  await server.admin.request("implicit-tables", { body: { allowed: false } });
  await review(page, { table: "memso" });
  assert.match(await dialogOf(page), /There is no table with the name memso/);
});

test("only a writer of the table is offered to add and delete", async (t) => {
  const server = await single;
  const table = "shelves";
  await server.admin.createTable(table, { policy: "versioned" });
  await server.admin.put(Uint8Array.of(0, 255), "binary key", { table });
  const reader = await tab(t, server, await tokenOfNew(server, { name: "shelf-reader", role: "reader" }));
  for (const address of ["", "tables", "table?table=shelves", "record?table=shelves&key64=AP8%3D"]) {
    await visit(reader, address);
    assert.doesNotMatch(await textOf(reader), /Add a record|Delete the record/, address);
  }

  const writer = await tab(t, server, await tokenOfNew(server, { name: "shelf-writer", role: "writer", table }));
  await visit(writer, "");
  await press(writer, "Add a record");
  await review(writer, { table: "payments", key: "k" });
  assert.match(await dialogOf(writer), /You may not write to the table payments/);
  await review(writer, { table });
  assert.match(
    await dialogOf(writer),
    /your value replaces it.*with an empty value\. The table is versioned.*not erasable/,
  );
  await press(writer, "Yes, add the record");
  await writer.getByText("“k” was added to shelves").waitFor();
  assert.equal((await server.admin.get("k", { table }))?.text(), "");

  const admin = await tab(t, server, server.token);
  await visit(admin, "record?table=shelves&key64=AP8%3D");
  await press(admin, "Delete the record");
  await review(admin, {});
  assert.match(await dialogOf(admin), /not erasable, so they stay readable for ever/);
  await press(admin, "Yes, delete the record");
  assert.equal(await server.admin.get(Uint8Array.of(0, 255), { table }), undefined);
  await visit(admin, "table?table=_principals");
  assert.equal(await offers(admin, "Add a record"), false);
});

test("the overview shows the version, the disk use, and the backup or its absence", async (t) => {
  const without = await sharded;
  /** @type {{version: string}} */
  const { version } = await without.admin.request("/health");
  const first = await tab(t, without, without.token);
  await visit(first, "");
  assert.ok((await textOf(first)).includes(`Version ${version} `));
  assert.match(await textOf(first), /Disk use [\d.]+ [kM]B For one replica of each shard\. .* room for [\d.]+ [MGT]B/);
  assert.match(await textOf(first), /Continuous backup None/);

  mkdirSync(`${work}/backup`);
  writeFileSync(`${work}/backup.toml`, `[backup]\nurl = "${work}/backup"\n`);
  const server = await serve("backed-up", ["--port", "0", "--config", `${work}/backup.toml`]);
  const page = await tab(t, server, server.token);
  do {
    await visit(page, "");
  } while (/Continuous backup Standby/.test(await textOf(page)));
  assert.match(await textOf(page), /Continuous backup Active It (has all writes|may lack writes since)/);

  await page.route("**/health", async (route) => {
    const json = { ...(await (await route.fetch()).json()), backup: { state: "failing", lag_ms: 3_600_000 } };
    await route.fulfill({ json });
  });
  await page.route("**/stats", (route) => route.fulfill({ status: 403, json: { success: false, error: "Forbidden" } }));
  await visit(page, "");
  assert.match(await textOf(page), /Disk use Unknown Continuous backup Failing .* may lack writes since \d/);
  await mustBeAccessible(page, "a failing backup");
});
