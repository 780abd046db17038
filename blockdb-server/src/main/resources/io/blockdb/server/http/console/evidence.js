// Saves evidence files.

import { evidenceRequest } from "./client/evidence.js";
import { OutcomeUnknownError } from "./client/index.js";
import { html } from "./lit/lit-html.js";
import { action, download, selectField, stored, submitted } from "./parts.js";
import { SEARCH_TIMEOUT } from "./server.js";
import { counted } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {Omit<import("./client/index.js").EvidenceOptions, "key" | "prefix">
 *   & {table: string, key?: Uint8Array, prefix?: string}} Selection
 */

const PAGES = { diff: "changes", log: "activity", find: "records" };

/**
 * @param {Selection} selection
 * @param {string} file
 */
function save({ table, key, prefix = "", question }, file) {
  const subject = question ? PAGES[question] : key ? new TextDecoder().decode(key) : prefix;
  const words = `evidence ${table} ${subject}`.match(/[\p{L}\p{N}]+/gu) ?? [];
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
  const { key, prefix, question } = selection;
  const file = (/** @type {boolean} */ complete) => () =>
    page.db
      .requestText("evidence", {
        ...evidenceRequest({ ...selection, withoutCompleteness: !complete }).request,
        timeout: SEARCH_TIMEOUT,
        signal: page.signal,
      })
      // The client takes each POST for a write, but this one has no outcome to worry about.
      .catch((error) => Promise.reject(error instanceof OutcomeUnknownError ? error.cause : error));
  page.dialog(
    "This page cannot check the file",
    html`<p>
        Browsers check no proofs on a page from plain HTTP. The saved file checks itself when you open it. To be sure, give it
        to <code>blockdb-cli check</code> with the owner’s key.
      </p>
      ${
        key || prefix || question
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
        ${selection.question ? "Its proof that no value is outdated" : "Its proof that nothing is missing"} shows ${counted(revealedKeys.length, "key")} of other records, wholly or in part.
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

/**
 * The button that saves evidence of a question about several tables. Each table has a file of its own.
 *
 * @param {Page} page
 * @param {Omit<Selection, "table">} question
 * @param {string[]} tables
 */
export function evidenceOfTablesButton(page, question, tables) {
  const chosen = submitted((field) => {
    page.closeDialog();
    page.act("Save evidence", () =>
      (isSecureContext ? offer : offerUnchecked)(page, { ...question, table: field("table") }),
    );
  });
  const form = html`<form class="stack" @submit=${chosen}>
    <p>A file answers your question for the records of one table, also if none was found. It has no changes of rights and rules.</p>
    ${selectField(
      "Evidence of the table",
      "table",
      tables.map((name) => [name]),
    )}
    <p><button class="send">Save the file</button></p>
  </form>`;
  return action(page, "Save evidence", () => page.dialog("Save evidence", form), { sign: "save", primary: true });
}
