// The auditor's job from start to end, and what the pages say about each kind of change.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { keysOf, logIn, marks, press, savedEvidence, settled, tab, textOf, verdictOf, visit } from "./browser.js";
import { sharded, single } from "./servers.js";

for (const [name, starting] of Object.entries({ "a single server": single, shards: sharded })) {
  const complete = starting === sharded ? "shards" : "proved";

  test(`an auditor finishes the job on ${name}`, async (t) => {
    const server = await starting;
    const page = await tab(t, server);
    await visit(page, "");
    await logIn(page, "auditor", server.password);
    await page.getByText("Log out").waitFor();
    await settled(page);
    assert.doesNotMatch(await textOf(page), /not verified/);
    await press(page, "Verify now");
    assert.match(await textOf(page), /The history is intact/);

    await press(page, "Browse");
    await press(page, "payments");
    await page.getByLabel("Key begins with").fill("acme/");
    await press(page, "Add a filter");
    await page.getByLabel("Field", { exact: true }).selectOption("date");
    await page.getByLabel("Condition").selectOption("is in the month");
    await page.locator("input[type=month]").fill("2026-03");
    await press(page, "Apply");
    await page.getByLabel("Add up").selectOption("amount");
    await settled(page);
    const march = [];
    let cents = 0;
    for await (const payment of server.admin.scan({ table: "payments", prefix: "acme/2026-03/" })) {
      march.push(payment.keyText());
      cents += Math.round(/** @type {{amount: number}} */ (payment.json()).amount * 100);
    }
    assert.deepEqual(await keysOf(page), march);
    const sum = (cents / 100).toLocaleString("en", { minimumFractionDigits: 2 });
    assert.ok((await textOf(page)).includes(`Sum of amount ${sum} Records ${march.length}`));
    assert.equal(await marks(page), `${complete} ${complete}`);
    const file = await savedEvidence(page);

    await press(page, "acme/2026-03/P-1042");
    assert.match(
      await textOf(page),
      /Created by bank-feed .* Changed by jonas .* amount from 12480\.00 → to 10480\.00/,
    );
    assert.match(await textOf(page), /Legal hold tax-audit-2026/);
    assert.equal(await marks(page, ".mark"), "proved proved proved proved");
    const ofRecord = await savedEvidence(page);

    assert.equal(await verdictOf(page, ofRecord), "outcome valid");
    assert.match(await textOf(page), /P-1042.*12480\.00.*10480\.00/);
    assert.equal(await verdictOf(page, file), "outcome partly");
    assert.ok((await textOf(page)).includes(`Sum of amount Records ${sum} ${march.length} `));
    const whole = await readFile(file, "utf8");
    const forgeries = [
      whole.replace("10480.00", "10490.00"),
      whole.replace(/^\{"record":"acme\/2026-03\/P-1042".*\n/gm, ""),
    ];
    for (const [i, forged] of forgeries.entries()) {
      assert.notEqual(forged, whole);
      await writeFile(`${file}-${i}.html`, forged);
      assert.equal(await verdictOf(page, `${file}-${i}.html`), "outcome invalid");
    }
  });

  test(`deletes, expiry, erasures and transactions are visible and proved on ${name}`, async (t) => {
    const server = await starting;
    const page = await tab(t, server, server.token);
    const stories = {
      "payments&key=borealis/2026-04/P-1900": /This record was deleted.* Deleted by maria/,
      "invoices&key=cobalt/2026-06/DRAFT-1": /This record has expired.* Valid until .* Expired/,
      "customers&key=private-0017": /This value was erased.* Erased by root .* Reason: the customer asked for it/,
      "customers&key=nobody": /There is no record with this key/,
      "invoices&key=acme/2026-06/INV-2183": /Changed by maria .* status from open → to paid/,
    };
    for (const [record, story] of Object.entries(stories)) {
      await visit(page, "record?table=" + record);
      assert.match(await textOf(page), story);
      assert.equal(await marks(page), "proved", record);
    }
    await press(page, "Part of a transaction");
    assert.match(await textOf(page), /2 writes by maria/);
    assert.deepEqual((await page.locator("main h3").allInnerTexts()).sort(), [
      "acme/2026-06/INV-2183",
      "acme/2026-06/P-1901",
    ]);
    assert.equal(await marks(page), "proved");
  });

  test(`lists go on without a gap, also backwards and in the past, on ${name}`, async (t) => {
    const server = await starting;
    const [table, keys] = ["long", Array.from({ length: 30 }, (_, i) => `k${10 + i}`)];
    await server.admin.createTable(table, { policy: "versioned", proved: true });
    await server.admin.batch(keys.map((key) => ({ type: "put", table, key, value: "old" })));
    const page = await tab(t, server, server.token);
    await visit(page, "table?table=long&descending=yes");
    await press(page, "Show more");
    assert.deepEqual(await keysOf(page), keys.toReversed());
    assert.equal(await marks(page), complete);

    await page.locator(".records tbody a").first().click();
    await settled(page);
    await page.locator(".timeline .links a").first().click();
    await settled(page);
    await press(page, "Show more");
    assert.deepEqual((await page.locator("main h3").allInnerTexts()).sort(), keys);
    assert.equal(await marks(page), starting === sharded ? "proved" : "partly");

    const then = new Date().toISOString();
    await visit(page, "");
    await server.admin.delete("k10", { table });
    await page.getByText("Deleted in long by root").waitFor();
    await visit(page, `table?table=long&prefix=k1&at=${then}`);
    assert.deepEqual(await keysOf(page), keys.slice(0, 10));
    assert.equal(await marks(page), complete);
    await press(page, "Show the present");
    assert.deepEqual(await keysOf(page), keys.slice(1, 10));
    await page.getByLabel("As it was on").fill("2020-01-01");
    await press(page, "Search");
    assert.deepEqual(await keysOf(page), []);
  });
}
