// Saves evidence files.

import { toBase64 } from "./client/codec.js";
import { startsWith } from "./client/reads.js";
import { html } from "./lit/lit-html.js";
import { action, download, notice, stored } from "./parts.js";
import { SEARCH_TIMEOUT } from "./server.js";
import { counted, textOf } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {{table: string, key?: Uint8Array, prefix?: string}} Selection
 */

/**
 * @param {Selection} selection
 * @param {string} file
 */
function save({ table, key, prefix = "" }, file) {
  const words = `evidence ${table} ${key ? new TextDecoder().decode(key) : prefix}`.match(/[\p{L}\p{N}]+/gu) ?? [];
  download(words.join("-").slice(0, 80) + ".html", [file]);
}

/** @type {(page: Page, selection: Selection, label: string, make: () => string | Promise<string>) => unknown} */
function choice(page, selection, label, make) {
  const chosen = () => {
    page.closeDialog();
    page.act("Save evidence", async () => save(selection, await make()));
  };
  return html`<button type="button" @click=${chosen}>${label}</button>`;
}

/**
 * On plain HTTP, the browser can neither check the file nor find the other keys that it shows.
 *
 * @param {Page} page
 * @param {Selection} selection
 */
function offerUnchecked(page, selection) {
  const { table, key, prefix = "" } = selection;
  const chosen = { table, encoding: "base64", ...(key ? { key } : { prefix: new TextEncoder().encode(prefix) }) };
  const file = (/** @type {boolean} */ complete) => () =>
    page.db.requestText("evidence", {
      query: { ...chosen, without_completeness: !complete },
      timeout: SEARCH_TIMEOUT,
      signal: page.signal,
    });
  page.dialog(
    "This page cannot check the file",
    html`<p>
        Browsers check no proofs on a page from plain HTTP. The saved file checks itself when you open it. To be sure, give it
        to <code>blockdb-cli check</code> with the owner’s key.
      </p>
      ${
        key || prefix
          ? html`<p>In a proved table, the proof that nothing is missing can show the keys of other records.</p>
              <p class="row">
                ${choice(page, selection, "Save with the proof", file(true))}
                ${choice(page, selection, "Save without the proof", file(false))}
              </p>`
          : html`<p>${choice(page, selection, "Save the file", file(true))}</p>`
      }`,
  );
}

/**
 * The browser saves a file only if it passes the check with the client's keys and checkpoints. If it shows keys of other records,
 * the user decides first.
 *
 * @param {Page} page
 * @param {Selection} selection
 */
async function offer(page, selection) {
  const { receipts } = await page.trust();
  const asked = { ...selection, signal: page.signal };
  const { html: file, revealedKeys } = await receipts.evidenceFile(asked);
  if (revealedKeys.length === 0) {
    return save(selection, file);
  }
  page.dialog(
    "This file names other records",
    html`<p>
        Its proof that nothing is missing shows ${counted(revealedKeys.length, "key")} of other records, wholly or in part.
        Whoever gets the file can read these keys. It has none of their values.
      </p>
      <ul class="revealed">
        ${revealedKeys.map(({ key, whole }) => html`<li><code>${stored(key)}${whole ? "" : "…"}</code></li>`)}
      </ul>
      <p>Without that proof the file names no other record. Then only the server’s signature says that nothing is missing.</p>
      <p class="row">
        ${choice(page, selection, "Save with the proof", () => file)}
        ${choice(page, selection, "Save without the proof", () => receipts.evidence({ ...asked, withoutCompleteness: true }))}
      </p>`,
  );
}

/**
 * The button that saves an evidence file. BlockDB's own tables have none.
 *
 * @param {Page} page
 * @param {Selection} selection
 */
export function evidenceButton(page, selection) {
  return selection.table.startsWith("_")
    ? undefined
    : action(page, "Save evidence", () => (isSecureContext ? offer : offerUnchecked)(page, selection), {
        sign: "save",
        primary: true,
      });
}

/** @type {(table: string, keys: Uint8Array[]) => Selection} The narrowest one with all these keys, which differ. */
function selectionOf(table, [first, ...others]) {
  let shared = first;
  for (const key of others) {
    while (!startsWith(key, shared) || textOf(shared) === undefined) {
      shared = shared.subarray(0, -1);
    }
  }
  return others.length === 0 ? { table, key: first } : { table, prefix: textOf(shared) };
}

/**
 * The button that saves evidence for a list of changes. It first says what else each file has.
 *
 * @param {Page} page
 * @param {() => Promise<{table: string, key: Uint8Array}[]>} all
 */
export function periodEvidenceButton(page, all) {
  /** @type {(table: string, keys: Uint8Array[]) => unknown} */
  const fileView = (table, keys) => {
    const selection = selectionOf(table, keys);
    const { key, prefix } = selection;
    const records = prefix ? html`every record whose key begins with “${stored(prefix)}”` : "every record of the table";
    const scope = key ? html`the record ${stored(key)}` : records;
    const chosen = () => {
      page.closeDialog();
      page.act("Save evidence", () => (isSecureContext ? offer : offerUnchecked)(page, selection));
    };
    return html`<p>The list has ${counted(keys.length, "record")} of ${stored(table)}. The file has <strong>${scope}</strong>.</p>
      <p><button type="button" @click=${chosen}>Save the file of ${table}</button></p>`;
  };
  const explain = async () => {
    /** @type {Map<string, Map<string, Uint8Array>>} */
    const tables = new Map();
    for (const { table, key } of await all()) {
      tables.set(table, (tables.get(table) ?? new Map()).set(toBase64(key), key));
    }
    page.dialog("The evidence covers more than this list", [
      notice(
        "warn",
        "A file has whole histories, also outside your period and your filters. Whoever gets it can read all that.",
      ),
      [...tables].map(([table, keys]) => fileView(table, [...keys.values()])),
    ]);
  };
  return action(page, "Save evidence", explain, { sign: "save", primary: true });
}
