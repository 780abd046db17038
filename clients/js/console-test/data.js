// Hostile and untidy records.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { keysOf, marks, press, saved, settled, tab, textOf, visit } from "./browser.js";
import { single } from "./servers.js";

test("stored text stays text, also in a spreadsheet", async (t) => {
  const server = await single;
  const table = "hostile";
  const markup = '<img src=x onerror="document.title=1"><script>document.title=1</script>';
  const keys = ["..", markup, "=1+1", "a&key=b#c?%2F+", "moc.\u202eevil", Uint8Array.of(0xff, 0)];
  const fields = `${JSON.stringify(markup)}:${JSON.stringify(markup)},"__proto__":"@SUM(A1)","n":-12345678901234567.89`;
  const value = `{${fields},"note":"a;=1+1,\\"b\\""}`;
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  await server.admin.batch(keys.map((key) => ({ type: "put", table, key, value })));
  await server.admin.put(markup, '{"twice":1,"twice":2}', { table });
  const page = await tab(t, server, server.token);
  await visit(page, "table?table=hostile");
  const shown = await keysOf(page);
  assert.deepEqual(shown, ["..", markup.slice(0, 60) + "…", "=1+1", "a&key=b#c?%2F+", "moc.\\u202eevil", "0xff00"]);
  assert.equal(await page.locator("main img, main script").count(), 0);

  const csv = await readFile(await saved(page, "Download CSV"), "utf8");
  assert.ok(csv.includes(`\r\n"'=1+1",`) && csv.includes(`,"'@SUM(A1)",-12345678901234567.89,"a;'=1+1,""b""",`), csv);

  for (const [i, key] of shown.entries()) {
    await page.locator(".records tbody a").nth(i).click();
    await settled(page);
    assert.equal(await page.locator("h1").innerText(), i === 1 ? markup : key);
    assert.ok((await textOf(page)).includes(i === 1 ? '{"twice":1,"twice":2}' : `${markup} ${markup}`));
    assert.equal(await page.locator("main img, main script").count(), 0);
    assert.equal(await marks(page), "proved");
    await page.goBack();
    await settled(page);
  }

  await visit(page, "table?table=hostile&field=n&test=min&value=1 or n < 0");
  assert.match(await textOf(page), /A filter needs a number/);
});

test("the times of a log are filtered, sorted and grouped, and its codes survive a spreadsheet", async (t) => {
  const server = await single;
  const table = "logged";
  const values = [
    '{"at":"2026-04-01T00:30:00+0100","ms":1775001600000,"code":"0042"}',
    '{"at":"Sun Mar  1 12:34:56 2026","ms":1772368496000,"code":"1234567890123456"}',
    '{"at":"2026-04-02T10:00:00Z","ms":1772323199999}',
  ];
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  await server.admin.batch(values.map((value, i) => ({ type: "put", table, key: `00${i}`, value })));
  const page = await tab(t, server, server.token);
  const applyMarch = async () => {
    await page.locator("input[type=month]").fill("2026-03");
    await press(page, "Apply");
  };
  // With a prefix, the browser evaluates the query itself.
  for (const start of ["table?table=logged", "table?table=logged&prefix=0"]) {
    await visit(page, start);
    await press(page, "Add a filter");
    await applyMarch();
    assert.deepEqual(await keysOf(page), ["000", "001"]);
    await page.locator(".records th").getByText("at", { exact: true }).click();
    await settled(page);
    assert.deepEqual(await keysOf(page), ["001", "000"]);

    await visit(page, start);
    await press(page, "Add a filter");
    await press(page, "Another field");
    await page.getByLabel("Name", { exact: true }).fill("ms");
    await page.getByLabel("Data type").selectOption("Unix times in milliseconds");
    await press(page, "Use this field");
    await page.getByLabel("Group by").selectOption("ms (month)");
    await settled(page);
    const totals = await page.locator(".totals td").allInnerTexts();
    assert.equal(totals.map((text) => text.trim()).join(" "), "2026-02 1 2026-03 1 2026-04 1");

    await visit(page, `${start}&field=ms:epoch_ms&test=month&value=2026-03`);
    assert.deepEqual(await keysOf(page), ["001"]);
  }

  await visit(page, "table?table=logged&group=code");
  for (const button of ["Download CSV", "Download the totals"]) {
    const csv = await readFile(await saved(page, button), "utf8");
    assert.ok(csv.includes(`"'0042"`) && csv.includes(`"'1234567890123456"`), csv);
  }
});

test("the browser finds, sorts and adds up as the server does", async (t) => {
  const server = await single;
  const table = "untidy";
  const values = [
    '{"who":"O\'Neil","sum":0.1,"at":"2026-03-31T23:30:00-01:00","ok":true,"tags":["a","b"],"Line no":[1,9]}',
    '{"who":"Zoë","sum":"0.2","at":"2026-03-31","ok":false,"tags":["b"],"Line no":5}',
    '{"who":"ann","sum":12345678901234567.89,"at":"2026-03-01 01:00:00+01","tags":[]}',
    '{"who":7,"sum":"12,40","at":"soon","ok":"true"}',
    '{"who":"Zoë","sum":-3e2,"at":"2025-12-31T23:59:59Z","tags":"a"}',
    "no JSON",
  ];
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  await server.admin.batch(values.map((value, i) => ({ type: "put", table, key: `k${i}`, value })));
  const page = await tab(t, server, server.token);
  const result = async (/** @type {string} */ query) => {
    await visit(page, `table?table=untidy&${query}`);
    const totals = await page.locator(".totals td, .totals dd").allInnerTexts();
    return [(await keysOf(page)).join(""), ...totals.map((text) => text.trim())].join(" ");
  };
  const expected = {
    "sort=ok&descending=yes": "k3k0k1k2k4k5",
    "field=who&test=not&value=x&sort=ok": "k1k0k2k4",
    "field=who&test=is&value=O'Neil": "k0",
    "field=who&test=not&value=Zoë": "k0k2",
    "field=tags&test=not&value=a": "k1",
    "field=who&test=contains&value=n&field=who&test=begins&value=a": "k2",
    "field=at&test=month&value=2026-03&sum=sum": "k1k2 12,345,678,901,234,568.09 2",
    "field=at&test=until&value=2026-03-31&sort=at:time&descending=yes": "k1k2k4",
    "text=ZOË": "k1k4",
    "text=o'n": "k0",
    "text=3E2": "k4",
    "text=true": "k0k3",
    "text=who": "",
    "field=ok&test=flag&value=true": "k0",
    'field="Line no"&test=min&value=2&field="Line no"&test=max&value=8': "k1",
    "sort=sum:number&group=at:year": "k4k0k1k2k3k5 2025 1 2026 3 none 2",
    "field=sum&test=under&value=1&group=who&sum=sum": "k0k1k4 O'Neil 1 0.1 Zoë 2 -299.8",
  };
  for (const [query, found] of Object.entries(expected)) {
    assert.equal(await result(query), found, `the server: ${query}`);
    assert.equal(await result(`prefix=k&${query}`), found, `the browser: ${query}`);
  }
  assert.match(await textOf(page), /2 records have nothing usable in the field “sum”/);
});
