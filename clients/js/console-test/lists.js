// What helps an auditor in a long or wide list.

import assert from "node:assert/strict";
import { test } from "node:test";
import { keysOf, press, settled, tab, visit } from "./browser.js";
import { single } from "./servers.js";

test("a list counts, marks revisions, prints all columns, and comes back to its place", async (t) => {
  const server = await single;
  const table = "wide";
  const fields = Array.from({ length: 20 }, (_, i) => `column_${i}`);
  const value = JSON.stringify(Object.fromEntries(fields.map((field) => [field, `the text of ${field}`])));
  await server.admin.createTable(table, { policy: "versioned" });
  await server.admin.batch(Array.from({ length: 27 }, (_, i) => ({ type: "put", table, key: `k${10 + i}`, value })));
  await server.admin.put("k11", '{"column_0":"Straße"}', { table });
  const page = await tab(t, server, server.token);
  await visit(page, "table?table=wide");
  assert.equal(await page.locator("#count").innerText(), "25 of 27 records");
  assert.deepEqual(await page.locator("tbody th:has(.tag) > *").allInnerTexts(), ["k11", "changed"]);

  await page.emulateMedia({ media: "print" });
  const cells = page.locator("tbody tr:first-child td.text");
  const onPaper = await cells.evaluateAll(
    (all) => all.filter((cell) => cell.getBoundingClientRect().right <= innerWidth).length,
  );
  assert.equal(onPaper, fields.length);
  await page.emulateMedia({ media: "screen" });

  await press(page, "Show more");
  await page.getByRole("link", { name: "k36" }).focus();
  const top = await page.evaluate(() => scrollY);
  assert.ok(top > 0);
  await press(page, "k36");
  await page.goBack();
  await settled(page);
  assert.deepEqual(await page.evaluate(() => [scrollY, document.activeElement?.textContent]), [top, "k36"]);

  await press(page, "Add a filter");
  await page.getByLabel("Field", { exact: true }).selectOption("column_1");
  await page.getByLabel("Condition").selectOption("is empty");
  await press(page, "Apply");
  assert.deepEqual(await keysOf(page), ["k11"]);
  await visit(page, "table?table=wide&prefix=k11&field=column_0&test=is&value=STRASSE");
  assert.deepEqual(await keysOf(page), []);
  await page.getByLabel("Ignore case").check();
  await settled(page);
  assert.deepEqual(await keysOf(page), ["k11"]);

  await visit(page, "table?table=wide&prefix=k10&column=column_3");
  await press(page, "Columns (1 of 20)");
  await page.getByLabel("column_19").check();
  await press(page, "Show these");
  assert.deepEqual(await cells.allInnerTexts(), ["the text of column_3", "the text of column_19"]);
});

test("a sum of several currencies has a warning", async (t) => {
  const server = await single;
  await server.admin.batch(
    ["EUR", "USD"].map((key) => ({ type: "put", table: "mixed", key, value: `{"amount":1,"currency":"${key}"}` })),
  );
  const page = await tab(t, server, server.token);
  await visit(page, "table?table=mixed&sum=amount");
  assert.match(await page.locator(".totals .notice").innerText(), /mixes currencies: currency has EUR, USD/);
});
