// Saves evidence files.

import { html } from "./lit/lit-html.js";
import { action, download, stored } from "./parts.js";
import { counted } from "./text.js";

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
  /** @type {(label: string, make: () => string | Promise<string>) => unknown} */
  const choice = (label, make) => {
    const chosen = () => {
      page.closeDialog();
      page.act("Save evidence", async () => save(selection, await make()));
    };
    return html`<button type="button" @click=${chosen}>${label}</button>`;
  };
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
        ${choice("Save with the proof", () => file)}
        ${choice("Save without the proof", () => receipts.evidence({ ...asked, withoutCompleteness: true }))}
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
    : action(page, "Save evidence", () => offer(page, selection), { sign: "save", primary: true });
}
