// A file is imported: its dry run, its corrections, and who may write it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { mustBeAccessible, press, settled, tab, textOf, visit } from "./browser.js";
import { sharded, single, tokenOfNew } from "./servers.js";

/** @typedef {import("./browser.js").Page} Page */

const STATEMENT = `Account;0815

id;booked;text;amount
1;02.03.2026;Büro <img src=x>;-1.200,00
2;30.02.2026;Gas;-80,00
3;05.03.2026;Salary;3.400,50
Total;;;2.120,50
`;

/**
 * Changes an option, and waits for the new dry run.
 *
 * @param {Page} page
 * @param {string} label
 * @param {string} value
 */
async function set(page, label, value) {
  const field = page
    .locator("label", { has: page.locator("span").getByText(label, { exact: true }) })
    .locator("input, select");
  if ((await field.evaluate(({ tagName }) => tagName)) === "SELECT") {
    await field.selectOption(value);
  } else {
    await field.fill(value);
    await field.press("Enter");
  }
  await page.evaluate(() => new Promise((drawn) => setTimeout(drawn))); // The page draws in a timer that was set before.
  await settled(page);
}

/**
 * @param {Page} page
 * @param {string} name
 * @param {string} text
 */
async function drop(page, name, text) {
  const dataTransfer = await page.evaluateHandle(
    ([name, text]) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([text], name));
      return transfer;
    },
    [name, text],
  );
  await page.dispatchEvent("h1", "drop", { dataTransfer });
  await settled(page);
}

test("a file is corrected in its dry run, and then written", async (t) => {
  const server = await sharded;
  const table = "bank-2026";
  const page = await tab(t, server, server.token);
  await visit(page, "import");
  const buffer = Buffer.from(STATEMENT, "latin1");
  await page.getByLabel("Choose a file").setInputFiles({ name: "Bank 2026.csv", mimeType: "text/csv", buffer });
  await page.getByText("name its encoding with “Encoding”").waitFor();
  await set(page, "Encoding", "windows-1252");
  assert.match(await textOf(page), /with “Header line”.*Line 3 id;booked/);
  await set(page, "Header line", "3");
  assert.match(await textOf(page), /Büro <img src=x>.*Write 3 records, leave out 1 row/);
  await set(page, "Totals and footers", "Leave them out");
  await set(page, "amount", "Number");
  assert.match(await textOf(page), /“Numbers look like 1.234,50”/);
  await set(page, "Numbers look like", "1.234,50");
  await set(page, "booked", "Date");
  await set(page, "Dates look like", "dd.MM.yyyy");
  assert.match(await textOf(page), /Line 5 .*'30.02.2026', which does not exist/);
  assert.equal(await server.admin.get("1", { table }), undefined);
  await page.getByText("More options").click();
  await mustBeAccessible(page, "a dry run");

  await press(page, "Create it with a history");
  await press(page, "Write 2 records, leave out 1 row");
  assert.match(await textOf(page), /2 records were written/);
  const stored = '{"id":"1","booked":"2026-03-02","text":"Büro <img src=x>","amount":-1200.00}';
  assert.equal((await server.admin.get("1", { table }))?.text(), stored);

  await drop(page, "bank-2026.jsonl", `${stored}\n`);
  assert.match(await textOf(page), /1 already there.*Nothing to write/);
});

test("a writer imports into its own table only", async (t) => {
  const server = await single;
  const page = await tab(t, server, await tokenOfNew(server, { name: "importer", role: "writer", table: "rates" }));
  await visit(page, "import");
  await drop(page, "payments.json", '[{"rate":1.10,"id":"USD"}]');
  assert.match(await textOf(page), /may not write to table 'payments'/);
  await set(page, "Table", "rates");
  await press(page, "Write 1 record");
  assert.equal((await server.admin.get("USD", { table: "rates" }))?.text(), '{"rate":1.10,"id":"USD"}');
});

test("a key that repeats is never guessed, and warns if it is chosen", async (t) => {
  const server = await single;
  await server.admin.createTable("receipts", { policy: "versioned" });
  const page = await tab(t, server, server.token);
  await visit(page, "import");
  await drop(page, "receipts.csv", "shop_id,receipt_id\n7,R1\n7,R2\n7,R3\n");
  assert.doesNotMatch(await textOf(page), /replace/);
  await set(page, "Key", "shop_id");
  assert.match(await textOf(page), /2 rows replace an earlier row of this file/);

  await drop(page, "trail.json", '{"Records":[{"region":"eu","eventID":"a"},{"region":"eu","eventID":"b"}]}');
  assert.match(await textOf(page), /“Array with the rows” Records/);
  await set(page, "Array with the rows", "Records");
  await press(page, "Write 2 records");
  assert.ok(await server.admin.get("b", { table: "trail" }));
});

test("an export that names other tables warns before it is written, and the result names them", async (t) => {
  const server = await sharded;
  await server.admin.createTable("live-orders", { policy: "versioned" });
  await server.admin.put("o1", "today", { table: "live-orders" });
  const page = await tab(t, server, server.token);
  await visit(page, "import");
  const lines = [
    { table: "live-orders", key: "o1", value: "monday" },
    { table: "old-notes", key: "n1", value: "kept" },
  ];
  await drop(page, "orders-monday.jsonl", lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
  const before = await textOf(page);
  assert.match(before, /not written to “orders-monday”\. The table “live-orders” is versioned.*“old-notes” is new/);
  assert.match(before, /1 row replaces a record that the table already has/);
  assert.doesNotMatch(before, /Create it with a history/);
  await mustBeAccessible(page, "the warning about other tables");
  await set(page, "Table", "live-orders");
  assert.match(await textOf(page), /not written only to “live-orders”/);
  assert.equal((await server.admin.get("o1", { table: "live-orders" }))?.text(), "today");
  await press(page, "Write 2 records");
  assert.match(await textOf(page), /2 records were written to the tables live-orders, old-notes\./);

  await drop(page, "old-notes.jsonl", '{"table":"old-notes","key":"n2","value":"more"}\n');
  assert.doesNotMatch(await textOf(page), /names its own tables/);
  await press(page, "Write 1 record");
  await press(page, "old-notes");
  assert.match(await textOf(page), /2 records/);
});

test("the user picks the sheet of a workbook", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  await visit(page, "import");
  await page.getByLabel("Choose a file").setInputFiles(fileURLToPath(new URL("bills.xlsx", import.meta.url)));
  await page.getByText("The workbook has 2 sheets").waitFor();
  await set(page, "Sheet", "March");
  await press(page, "Write 2 records");
  const stored = '{"no":"00815","day":"2026-03-04","net":1234.56,"gross":1469.10}';
  assert.equal((await server.admin.get("00815", { table: "bills" }))?.text(), stored);
});
