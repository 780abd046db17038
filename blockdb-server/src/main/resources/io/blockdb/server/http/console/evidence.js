// The buttons and dialogs that create and download evidence files.

import { evidenceRequest, inNewestVersion } from "./client/evidence.js";
import { OutcomeUnknownError } from "./client/index.js";
import { CLAIMS } from "./client/verifier/verdict.js";
import { html, nothing } from "./lit/lit-html.js";
import { action, download, facts, notice, selectField, stored, submitted } from "./parts.js";
import { SEARCH_TIMEOUT } from "./server.js";
import { counted } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {Omit<import("./client/index.js").EvidenceOptions, "key" | "prefix">
 *   & {table: string, key?: Uint8Array, prefix?: string}} Selection
 */

const PAGES = { diff: "changes", log: "activity", find: "records" };

const UNCOMPARED =
  "If a value is erased, above 128 KiB or not a valid JSON object, the file discloses its record, although the field may be unchanged.";

/**
 * @param {Selection} selection
 * @param {string} file
 */
function save({ table, key, prefix = "", question }, file) {
  const subject = question ? PAGES[question] : key ? new TextDecoder().decode(key) : prefix;
  const words = `evidence ${table} ${subject}`.match(/[\p{L}\p{N}]+/gu) ?? [];
  download(words.join("-").slice(0, 80) + ".html", [file]);
}

/**
 * Renders a dialog's button that closes the dialog, and downloads the evidence file that `make` returns.
 * @type {(page: Page, selection: Selection, label: string, make: () => string | Promise<string>) => unknown}
 */
function choice(page, selection, label, make) {
  const chosen = () => {
    page.closeDialog();
    page.act("Save evidence", async () => save(selection, await make()));
  };
  return html`<button type="button" @click=${chosen}>${label}</button>`;
}

/**
 * Offers an evidence file for download without checking it. This is for pages loaded over plain HTTP, where the browser
 * can neither verify the file nor determine which keys of other records it reveals.
 * @param {Page} page
 * @param {Selection} selection
 */
function offerUnchecked(page, selection) {
  const { key, prefix, question } = selection;
  const file = (/** @type {boolean} */ complete) => () =>
    inNewestVersion(evidenceRequest({ ...selection, withoutCompleteness: !complete }).request, (request) =>
      page.db.requestText("evidence", { ...request, timeout: SEARCH_TIMEOUT, signal: page.signal }),
    )
      // The client treats every POST as a write whose outcome may be unknown. This request writes nothing, so report
      // the underlying error.
      .catch((error) => Promise.reject(error instanceof OutcomeUnknownError ? error.cause : error));
  page.dialog(
    "This page cannot check the file",
    html`<p>
        Browsers cannot check proofs on a page loaded over plain HTTP. The saved file checks itself when you open it. To be sure, give it
        to <code>check.html</code> with the owner’s key.
      </p>
      ${selection.changedField ? notice("warn", UNCOMPARED) : nothing}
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

const TONES = /** @type {const} */ ({ tick: "good", signed: "info", old: "info", open: "warn" });

/**
 * Fetches an evidence file, verifies it against the client's public keys and checkpoints, and offers it for download.
 * The dialog first shows the verdict, any records that the changed-field filter could not compare, and any keys of
 * other records that the file reveals. The client rejects a file in which it finds entries of other records.
 * @param {Page} page
 * @param {Selection} selection
 */
async function offer(page, selection) {
  const { receipts, pinned } = await page.trust();
  const {
    html: file,
    verdict,
    revealedKeys,
    uncomparedKeys,
  } = await receipts.evidenceFile({ ...selection, signal: page.signal });
  const { mark, headline, claims } = verdict;
  const withoutProof = () => {
    page.closeDialog();
    page.act("Save evidence", () => offer(page, { ...selection, withoutCompleteness: true }));
  };
  const reveals = revealedKeys.length > 0;
  const revealed = html`<h3>This file names other records</h3>
    <p>
      Its proof shows ${counted(revealedKeys.length, "key")} of other records, wholly or in part, but none of their values.
      Without the proof, Complete is only signed.
    </p>
    <ul class="revealed">
      ${revealedKeys.map(({ key, whole }) => html`<li><code>${stored(key)}${whole ? "" : "…"}</code></li>`)}
    </ul>`;
  const uncompared = html`<h3>This file has records that could not be compared</h3>
    ${notice("warn", UNCOMPARED)}
    <ul class="revealed">
      ${uncomparedKeys.map((key) => html`<li><code>${stored(key)}</code></li>`)}
    </ul>`;
  page.dialog(
    "The file will get this verdict",
    html`${notice(mark === "tick" && !pinned ? "info" : TONES[mark], html`<strong>${stored(headline.replace(/^✓ /, ""), 2000)}</strong>`)}
      ${facts(CLAIMS.map(([id, name]) => [name, html`<strong>${claims[id].word}</strong><p>${stored(claims[id].text, 2000)}</p>`]))}
      ${pinned ? nothing : html`<p class="soft">This check has used the server’s key, because you have pinned none.</p>`}
      ${uncomparedKeys.length > 0 ? uncompared : nothing} ${reveals ? revealed : nothing}
      <p class="row">
        ${choice(page, selection, reveals ? "Save with the proof" : "Save the file", () => file)}
        ${reveals ? html`<button type="button" @click=${withoutProof}>Leave out the proof</button>` : nothing}
      </p>`,
  );
}

/**
 * Renders the button that saves an evidence file. Returns undefined for a system table, for which no evidence file
 * exists.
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
 * Renders the button that saves evidence for a query over several tables. An evidence file covers one table, so the
 * user first chooses the table.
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
    <p>An evidence file contains your query’s result for one table, even if it is empty. Administrative changes are excluded.</p>
    ${selectField(
      "Evidence of the table",
      "table",
      tables.map((name) => [name]),
    )}
    <p><button class="send">Make the file</button></p>
  </form>`;
  return action(page, "Save evidence", () => page.dialog("Save evidence", form), { sign: "save", primary: true });
}
