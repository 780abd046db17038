// An auditor has only check.html from the distribution, and gets honest and wrong files.

import assert from "node:assert/strict";
import { cp, readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { gunzipSync } from "node:zlib";
import { mustBeAccessible, tab } from "./browser.js";
import { bin, cli, single, work } from "./servers.js";

const at = (/** @type {string} */ name) => `${work}/audit-${name}`;
const run = (/** @type {string} */ directory, /** @type {string} */ line) =>
  cli(["-d", at(directory), ...line.split(" ")]);

/** @type {(name: string, line: string) => Promise<void>} Saves an output of the true database, as Windows does. */
const keep = async (name, line) =>
  writeFile(at(name), `\ufeff${await run("db", line)}\n`.replaceAll("\n", "\r\n"), "utf16le");

/** The books are closed and copied. Then a payment is raised, and one copy gets a harmless change instead. */
async function makeFiles() {
  const payment = (/** @type {number} */ total) =>
    `put p1 ${JSON.stringify({ total, net: 98765432.19, note: "long".repeat(200) })} --table payments`;
  await run("db", "table create payments --policy versioned --proved");
  await run("db", payment(120));
  await keep("closing", "checkpoint --roots");
  await keep("keys", "key list");
  await run("db", `evidence --table payments --output ${at("whole")}`);
  const evidence = `evidence --table payments --from ${new Date().toISOString()} --output`;
  await cp(at("db"), at("copy"), { recursive: true });
  await Promise.all([run("db", payment(120_005)), run("copy", payment(125))]);
  await Promise.all([run("db", `${evidence} ${at("honest")}`), run("copy", `${evidence} ${at("prepared")}`)]);
  await keep("growth", `prove-consistency --from ${at("closing")} --to ${at("honest")}`);
  await keep("live", "checkpoint");
  await writeFile(at("edited"), (await readFile(at("honest"), "utf8")).replace(":120005", ":120"));
}

test("check.html takes a file, keys and checkpoints from the disk, and makes no request", async (t) => {
  await makeFiles();
  const server = await single;
  /** @type {{checkpoints: {checkpoint: string, vkeys: string[]}[]}} */
  const { checkpoints } = await server.admin.request("ledger/checkpoints");
  await writeFile(at("other-keys"), checkpoints[0].vkeys[0]);
  await writeFile(at("other-shard"), checkpoints[0].checkpoint);
  const page = await tab(t, server);
  const address = pathToFileURL(`${bin}/../check.html`).href;
  /** @type {Set<string>} */
  const requests = new Set();
  page.on("request", (sent) => requests.add(sent.url()));
  /** @type {(...names: string[]) => Promise<string>} */
  const drop = async (...names) => {
    const files = await Promise.all(names.map(async (name) => ({ name, text: await readFile(at(name), "latin1") })));
    await page.evaluate((all) => {
      const dataTransfer = new DataTransfer();
      for (const { name, text } of all) {
        dataTransfer.items.add(new File([Uint8Array.from(text, (byte) => byte.charCodeAt(0))], name));
      }
      dispatchEvent(new DragEvent("drop", { dataTransfer }));
    }, files);
    return (await page.locator(".outcome").innerText()).replace(/\s+/g, " ");
  };
  const verdict = (/** @type {string[]} */ ...names) => page.goto(address).then(() => drop("keys", ...names));
  assert.match(
    await verdict("honest"),
    /^payments, from .*: 1 changed Genuine proved .* Complete proved .* Recorded signed .* Not rewritten open/,
  );
  assert.match(
    await verdict("honest", "closing"),
    /^This could not be checked: .* needs a consistency proof.* reject the file/,
  );
  assert.match(await verdict("honest", "closing", "growth"), /Not rewritten open .* agrees with your checkpoint/);
  assert.match(
    await verdict("honest", "closing", "growth", "live"),
    /Not rewritten proved .* lies \d+ blocks? beyond the file.* agrees with your checkpoint closing .* agrees with your checkpoint live /,
  );
  const notices = page.locator("#result .notice");
  assert.equal(await notices.count(), 0);
  const cosignature = `\u2014 witness.example ${Buffer.alloc(76).toString("base64")}\n`;
  await writeFile(at("cosigned"), `${(await run("db", "checkpoint")).trim()}\n${cosignature}`);
  assert.match(await verdict("honest", "growth", "cosigned"), /Not rewritten proved/);
  assert.match((await notices.allInnerTexts()).join(), /growth was not used.*In cosigned, .* checks no witnesses/);
  await mustBeAccessible(page, "check.html");
  await writeFile(at("witnesses"), `witness.example+01234567+${Buffer.alloc(33, 4).toString("base64")}`);
  assert.match(await drop("witnesses"), /^This could not be checked: witnesses cannot be used here/);
  assert.match(await drop("other-keys"), /would replace your keys/);
  assert.match(await verdict("honest", "other-shard", "live"), /^Not valid: your checkpoint belongs to another ledger/);
  assert.match(await verdict("honest", "other-shard"), /^Not valid: your checkpoint belongs to another ledger/);
  assert.match(await verdict("prepared"), /Not rewritten open .* may come from an altered copy/);
  await writeFile(at("failed"), "");
  assert.match(await verdict("prepared", "failed"), /^This could not be checked: failed is empty/);
  assert.match(await verdict("prepared", "live"), /^Not valid: the file contradicts your checkpoint/);
  assert.match(await verdict("edited"), /^Not valid: /);
  assert.match(await verdict("edited", "honest"), /one file to check .* at a time. You gave keys, edited, honest/);

  await verdict("whole");
  await page.emulateMedia({ media: "print" });
  await page.setViewportSize({ width: 670, height: 900 });
  assert.match(await page.locator("body").innerText(), /File whole/);
  const amounts = page.getByText(/^98,?765,?432\.19$/);
  assert.deepEqual(await amounts.evaluateAll((all) => all.map((one) => one.getClientRects().length)), [1, 1, 1]);
  assert.deepEqual([...requests], [address]);
});

test("check.html names the records that a file of 0.5.0 discloses, without their values", async (t) => {
  const files = new URL("../../../blockdb-cli/src/test/resources/evidence-0.5.0/", import.meta.url);
  await writeFile(at("released"), gunzipSync(await readFile(new URL("diff.html.gz", files))));
  const page = await tab(t, await single);
  await page.goto(pathToFileURL(`${bin}/../check.html`).href);
  await page.fill("#key", await readFile(new URL("key.txt", files), "utf8"));
  await page.setInputFiles("#receipt-file", at("released"));
  assert.match(await page.locator(".outcome.valid").innerText(), /1 deleted \(filtered by kind 'deleted'\)/);
  const shown = await page.locator("#result").innerText();
  assert.match(shown, /discloses 1 record outside its answer.* 2 values in clear text.*\braised\b.*of-gone-2/s);
  assert.doesNotMatch(shown, /of-raised|own page is unknown/);
  await mustBeAccessible(page, "the disclosures");
});
