// The auditor's questions about records whose keys say nothing, and the files that answer them.

import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { differences } from "../src/differences.js";
import {
  changedKeys,
  keysOf,
  marks,
  mustBeAccessible,
  PLAIN_HOST,
  press,
  savedEvidence,
  tab,
  textOf,
  verdictOf,
  visit,
} from "./browser.js";
import { demo, sharded, single, tokenOfNew } from "./servers.js";

/** @typedef {import("./browser.js").Page} Page */

/**
 * Saves the evidence of a list of changes, and opens it offline. It must have the rows, the steps and the sums of the page.
 *
 * @param {Page} page
 * @param {string} address
 */
async function openEvidence(page, address) {
  const texts = (/** @type {string[]} */ ...all) => Promise.all(all.map((one) => page.locator(one).allInnerTexts()));
  await page.context().setOffline(false);
  await visit(page, address);
  const listed = await texts(".changes h3", ".changes .tag", ".figures dd");
  const path = await savedEvidence(page);
  const verdict = await verdictOf(page, path);
  assert.deepEqual(await texts(".record h3", ".record li > div > p:first-child > b", ".sums dd"), listed, address);
  return { path, verdict, keys: listed[0], text: await textOf(page) };
}

test("the evidence of late changes has the question, and only the rows and sums of the page", async (t) => {
  const server = await demo();
  const page = await tab(t, server, server.token);
  const late = await openEvidence(page, "changes?table=expenses&from=2026-03-31&sum=amount");
  assert.match(late.keys.join(" "), /^([0-9a-f-]{36} ?){3}$/);
  assert.match(
    late.text,
    /Changes in table expenses .* Complete proved .* After the end of 2026-03-31 UTC .* Filters none .* Difference 184\.50/,
  );
  assert.equal(late.verdict, "outcome valid");
  assert.deepEqual(
    late.text.match(/lines\[\d\] \{[^}]*\} → removed/g)?.map((one) => one.slice(0, 8)),
    ["lines[1]"],
  );
  await mustBeAccessible(page, "the evidence");
  const file = await readFile(late.path, "utf8");
  assert.deepEqual([...new Set(file.match(/(?<=^\{"record":")[^"]+/gm))].sort(), late.keys);
  assert.ok(file.length < 400_000, `the file has ${file.length} bytes`);
  await writeFile(`${late.path}.html`, file.replace(new RegExp(`^\\{"record":"${late.keys[0]}.*\n`, "gm"), ""));
  assert.equal(await verdictOf(page, `${late.path}.html`), "outcome invalid");
  assert.match(await textOf(page), /count 3 writes in the period, but the file has 2/);

  const ticket = await openEvidence(page, "activity?table=expenses&from=2026-03-31&reference=t-231&sum=amount");
  assert.match(ticket.text, /1 of the period's 3 writes, .* Reference t-231 .* Changed by ben/);
  assert.equal(ticket.verdict, "outcome partly");
  const quiet = await openEvidence(page, "changes?table=expenses&from=2026-05-31");
  assert.match(quiet.text, /no change .* Complete proved .* The file has no such change/);
  const expiry = await openEvidence(page, "changes?table=invoices&from=2026-06-10&kind=expired&sum=amount");
  assert.deepEqual(expiry.keys, ["cobalt/2026-06/DRAFT-1"]);

  await page.context().setOffline(false);
  await page.goto("/check");
  const keyText = String(await page.evaluate("localStorage['blockdb trust / keys']"));
  await page.setInputFiles("#key-file", { name: "key", mimeType: "text/plain", buffer: Buffer.from(keyText) });
  await page.setInputFiles("#receipt-file", late.path);
  assert.match(
    await page.locator(".outcome.valid").innerText(),
    /^expenses, from 2026-03-31 23:59 .*Complete\s+proved/s,
  );

  await visit(page, "table?table=expenses&at=2026-03-31&field=date&test=month&value=2026-03&sum=amount&group=employee");
  const [keys, totals] = [await keysOf(page), await page.locator(".totals td:last-child").allInnerTexts()];
  assert.ok(keys.length > 1 && totals.length > 1);
  assert.equal(await verdictOf(page, await savedEvidence(page)), "outcome partly");
  assert.deepEqual(await page.locator("[aria-label=Records] tbody th").allInnerTexts(), keys.sort());
  assert.deepEqual(await page.locator("[aria-label=Totals] td:nth-child(2)").allInnerTexts(), totals);
});

test("the evidence of the tutorial's deleted invoice has no other invoice", async (t) => {
  const server = await demo();
  const page = await tab(t, server, server.token);
  for (const list of ["changes", "activity"]) {
    const { path, text } = await openEvidence(page, `${list}?table=invoices&from=2026-03-31&kind=deleted`);
    const records = (await readFile(path, "utf8")).match(/(?<=^\{"record":")[^"]+/gm);
    assert.deepEqual([...new Set(records)], ["cobalt/2026-03/INV-2184"]);
    assert.match(
      text,
      /1 deleted \(filtered by kind 'deleted'\) .* Complete signed only deletions: the file has \d+ of the period's \d+ writes/,
    );
  }
});

test("one user's changes say that their totals are everybody's, and lead to what that user did", async (t) => {
  const server = await sharded;
  const table = "tariffs";
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  /** @type {(key: string, amount: number, onBehalfOf: string) => Promise<unknown>} */
  const put = (key, amount, onBehalfOf) =>
    server.admin.put(key, JSON.stringify({ amount, note: onBehalfOf }), { table, onBehalfOf });
  await put("f1", 100, "carl");
  await put("f2", 200, "carl");
  /** @type {{cut: string}} */
  const { cut } = await server.admin.request("scan", { query: { table } });
  await put("f1", 100, "ann");
  await put("f2", 200, "ann");
  await server.admin.delete("f1", { table, onBehalfOf: "bob" });
  await put("f2", 9200, "bob");
  const page = await tab(t, server, server.token);
  const all = `changes?table=${table}&from=${cut}&sum=amount`;
  await visit(page, all);
  assert.doesNotMatch(await textOf(page), /net effect|Show only/);

  await visit(page, `${all}&for=ann&prefix=f`);
  assert.match(await textOf(page), /Difference 8,900 .*These sums are the net effect of all authors' changes/);
  await mustBeAccessible(page, "the changes of one user");
  await press(page, "Show only what this user did");
  assert.match(await textOf(page), /Before 300 After 300 Difference 0 .*2 entries/);
  assert.doesNotMatch(await textOf(page), /bob|net effect/);
  await verdictOf(page, await savedEvidence(page));
  assert.match(await textOf(page), /2 changed; expiries are not listed .* The activity log lists no expiries/);

  const { text } = await openEvidence(page, `${all}&for=ann`);
  assert.match(text, /2 records with matching changes, net effect of all authors' changes: 1 changed, 1 deleted/);
  assert.match(text, /Difference 8,900 Scope of these sums: net effect of all authors' changes\./);
});

test("records that a changed field could not be compared in are named before their evidence is saved", async (t) => {
  const server = await sharded;
  const table = "salaries";
  await server.admin.createTable(table, { policy: "versioned", proved: true });
  for (const round of [1, 2]) {
    await server.admin.put("raised", JSON.stringify({ salary: round }), { table });
    await server.admin.put("scanned", JSON.stringify({ salary: 1, round, scan: "A".repeat(140_000) }), { table });
  }
  const page = await tab(t, server, server.token);
  await visit(page, `changes?table=${table}&changed=salary`);
  await page.getByText("changes that could not be compared").waitFor();
  await press(page, "Save evidence");
  assert.match(
    await page.getByRole("dialog").innerText(),
    /1 record could not be compared.*the file discloses its record, although the field may be unchanged\.\s+scanned\s/s,
  );
  await page.keyboard.press("Escape");
  await verdictOf(page, await savedEvidence(page));
  assert.deepEqual(await page.locator(".record", { hasText: "Not compared" }).locator("h3").allInnerTexts(), [
    "scanned",
  ]);
});

test("no evidence of the previous list is offered while a search loads", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  await visit(page, "changes?table=expenses&from=2026-03-31");
  const button = page.getByRole("button", { name: "Save evidence" });
  assert.ok(await button.isEnabled());
  await page.route("**/api/**", () => {});
  await page.getByRole("button", { name: "Search", exact: true }).click();
  await page.locator("main[aria-busy=true]").waitFor();
  assert.ok(await button.isDisabled());
});

test("with shards and erasures, a file has the page's rows, and the answer to another question is refused", async (t) => {
  const server = await sharded;
  const table = "claims";
  await server.admin.createTable(table, { policy: "versioned", erasable: true, proved: true });
  /** @param {string[]} steps a key with its amount, or alone for a delete */
  const write = async (...steps) => {
    for (const [key, amount] of steps) {
      await (amount ? server.admin.put(key, `{"amount":${amount}}`, { table }) : server.admin.delete(key, { table }));
    }
  };
  await write("a1", "b2", "c3", "d4", "e5");
  /** @type {{cut: string}} */
  const { cut } = await server.admin.request("scan", { query: { table } });
  await write("a7", "a1", "b", "c8", "f9");
  await server.admin.request("erase", { body: { table, key: "d", reason: "asked", wait_ms: 0 } });
  const page = await tab(t, server, server.token);
  const all = await openEvidence(page, "changes?table=claims");
  assert.deepEqual(
    [all.verdict, /proved every write up to block \d+\.\d+\.\d+/.test(all.text)],
    ["outcome valid", true],
  );
  const since = `table=claims&from=${cut}&sum=amount`;
  assert.deepEqual((await openEvidence(page, `changes?${since}`)).keys, [..."abcdf"]);
  assert.deepEqual((await openEvidence(page, `activity?${since}&kind=edited`)).keys, [..."dcbaa"]);

  await page.context().setOffline(false);
  for (const [asked, answered] of [
    [/$/, "&kind=added"],
    [/&from=[^&]*/, ""],
    [/=diff/, "=log"],
    [/&sum=[^&]*/, ""],
  ]) {
    await visit(page, `changes?${since}`);
    await page.route("**/api/v1/evidence?*", (route) =>
      route.continue({ url: route.request().url().replace(asked, String(answered)) }),
    );
    await press(page, "Save evidence");
    assert.match(await page.locator(".toast").innerText(), /not the evidence file that was asked for/);
  }

  const token = await tokenOfNew(server, { name: "claims-auditor", role: "auditor" });
  const remote = await tab(t, { ...server, url: server.url.replace("127.0.0.1", PLAIN_HOST) }, token, {
    pinned: false,
  });
  assert.match(
    (await openEvidence(remote, `changes?table=claims&from=${cut}`)).text,
    /Genuine open \d+ values withheld .* Complete proved/,
  );
});

test("activity finds a ticket, a part of a key, a changed field, and who changed the rules", async (t) => {
  const server = await demo();
  const page = await tab(t, server, server.token);
  /** @type {(address: string, label: string, text: string) => Promise<string[]>} */
  const found = async (address, label, text) => {
    await visit(page, address);
    await page.getByLabel(label).fill(text);
    await press(page, "Search");
    return changedKeys(page);
  };
  assert.deepEqual(await found("activity?kind=changed", "Reference", "T-871"), ["gallo"]);
  assert.deepEqual(await found("activity?kind=changed", "Key contains", "inv-2185"), ["gallo/2026-03/INV-2185"]);
  assert.deepEqual(await found("changes?table=invoices&kind=changed", "Changed field", "amount"), [
    "gallo/2026-03/INV-2185",
  ]);
  await visit(page, "activity?table=expenses&from=2026-09-30");
  assert.match(
    await textOf(page),
    /Administrative change by admin 5 Oct 2026.* Shortened .* from 15 years to 11 years/,
  );
  await visit(page, "activity?kind=rules");
  assert.match(await marks(page, ".changes .mark"), /^(partly ?)+$/);
  await mustBeAccessible(page, "the changes of rules");
});

test("an empty answer says what was searched, and what could not be", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  await visit(page, "changes?table=payments&author=zoe&from=2026-03-31");
  assert.match(
    await textOf(page),
    /Nothing was found\. Searched table payments .*'zoe'.* from the end of 31 Mar 2026 until now/,
  );
  await page.route(/activity\?.*scope=all/, (route) => route.fulfill({ status: 503 }));
  await visit(page, "activity?author=zoe");
  assert.match(await textOf(page), /Administrative changes were not searched.* not everything could be searched/);

  const reader = await tab(t, server, await tokenOfNew(server, { name: "colleague", role: "reader" }));
  for (const path of ["activity", "changes"]) {
    await visit(reader, `${path}?table=payments&author=jonas`);
    assert.match(await textOf(reader), /Nothing was found, but not everything could be searched/);
  }
});

test("the lists and a record's page warn of a break", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token);
  const sentence = "Changes may be missing: the log of the source has a gap.";
  await page.route(/\/api\/v1\/(diff|activity|breaks)\?/, async (route) =>
    route.fulfill({ json: { ...(await (await route.fetch()).json()), breaks: [sentence] } }),
  );
  const records = ["record?key=acme/2026-03/P-1042", "record?key=none"];
  for (const address of [
    "changes?kind=changed",
    "changes?kind=changed&complete=yes",
    "activity?kind=changed",
    ...records,
  ]) {
    await visit(page, `${address}&table=payments`);
    assert.deepEqual(await page.locator(".notice.warn").allInnerTexts(), [sentence], address);
  }
});

test("a table at a past time shows the breaks up to that time, and logs none", async (t) => {
  const server = await single;
  await server.admin.put("a", "v", { table: "interrupted" });
  const at = new Date().toISOString();
  const page = await tab(t, server, server.token);
  /** @type {string[]} */
  const logged = [];
  page.on("console", (said) => logged.push(said.text()));
  await page.route(/\/api\/v1\/breaks\?/, (route) => {
    const to = new URL(route.request().url()).searchParams.get("to") ?? "";
    return route.fulfill({ json: { success: true, breaks: [`A break before ${Date.parse(to)}.`] } });
  });
  await visit(page, `table?table=interrupted&at=${at}`);
  assert.deepEqual(await page.locator(".notice.warn").allInnerTexts(), [`A break before ${Date.parse(at)}.`]);
  await visit(page, "table?table=interrupted");
  assert.deepEqual(await page.locator(".notice.warn").allInnerTexts(), []);
  assert.doesNotMatch(logged.join(), /A break/);
});

test("a preset fills in the days of the reader's calendar", async (t) => {
  const server = await single;
  const page = await tab(t, server, server.token, { timezoneId: "Asia/Tokyo" });
  await visit(page, "activity?author=nobody");
  // In Tokyo this Sunday is over.
  await page.clock.setFixedTime("2026-01-04T20:00:00Z");
  const daysOf = async (/** @type {string} */ preset) => {
    await page.getByLabel("Period").selectOption(preset);
    return Promise.all(["After", "Until"].map((name) => page.getByLabel(`${name} the end of`).inputValue()));
  };
  await press(page, "Search");
  assert.deepEqual(await daysOf("last week"), ["2025-12-21", "2025-12-28"]);
  assert.deepEqual(await daysOf("last quarter"), ["2025-09-30", "2025-12-31"]);
  assert.deepEqual(await daysOf("last year"), ["2024-12-31", "2025-12-31"]);
  await press(page, "Show them in Asia/Tokyo");
  assert.deepEqual(await daysOf("last week"), ["2025-12-28", "2026-01-04"]);
  await press(page, "Search");
  assert.match(decodeURIComponent(page.url()), /to=2026-01-04T23:59:59\.999999\+09:00/);
  assert.equal(await page.getByLabel("Period").inputValue(), "last week");
});

test("on a phone, the first result is on the first screen", async (t) => {
  const server = await demo();
  const page = await tab(t, server, server.token, { pinned: false });
  await page.setViewportSize({ width: 375, height: 667 });
  for (const address of ["table?table=expenses", "changes?table=expenses&from=2026-03-31", "activity?author=ann"]) {
    await visit(page, address);
    const first = await page.locator(".changes h3, .records tbody th").first().boundingBox();
    assert.ok(first && first.y + first.height < 667, `${address}: ${first?.y}`);
  }
  await press(page, "Search and filter by ann");
  await page.getByLabel("Reference").fill("T-871");
  await press(page, "Search");
  assert.deepEqual(await changedKeys(page), ["gallo"]);
});

test("arrays are compared as the server compares them", async () => {
  const [{ admin }, table] = [await single, "arrays"];
  const elements = [1, "1", {}, { a: 1, b: [1, 2] }, { a: { c: null }, b: [2] }, [1]];
  const listOf = (/** @type {number} */ n) => [...n.toString(6)].slice(1).map((digit) => elements[Number(digit)]);
  const pairs = Array.from({ length: 300 }, (_, i) => [listOf(i ** 2), listOf((i * 7919) % 50_000)]);
  const long = Array.from({ length: 600 }, (_, i) => i);
  pairs.push([long, long.slice(1)], [long, long.toReversed()], [[], [...long, ...long]]);
  const values = pairs.map((pair) => pair.map((lines) => new TextEncoder().encode(JSON.stringify({ lines }))));
  await admin.createTable(table, { policy: "versioned" });
  const write = (/** @type {number} */ side) =>
    admin.batch(values.map((pair, i) => ({ type: "put", table, key: String(1000 + i), value: pair[side] })));
  const { height } = await write(0);
  await write(1);
  /**
   * @typedef {{field: string, before: string | null, after: string | null, elements?: Field[]}} Field
   * @type {{changes: {fields: Field[]}[]}}
   */
  const { changes } = await admin.request("diff", { query: { table, from: height, limit: 1000 } });
  assert.deepEqual(
    values.map(([old, now]) =>
      differences(old, now)
        ?.map(({ place, before, after }) => [place, before, after].join(" "))
        .sort(),
    ),
    changes.map(({ fields }) =>
      fields
        .flatMap((one) => one.elements ?? one)
        .map(({ field, before, after }) => [field, before, after].join(" "))
        .sort(),
    ),
  );
});
