// Helpers shared by the admin pages. Every change is made through a form in a dialog, which asks for confirmation
// before anything irreversible.

import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { grid, heading, notice, submitted, tabs } from "./parts.js";
import { explained } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {(name: string) => string} Field returns the value of the form field with the given name
 * @typedef {object} Form
 * @property {string} title
 * @property {string} verb the label of the submit button, such as "Create the table"
 * @property {string} [next] the submit button's label in the first step, for a form that always has a confirmation step
 * @property {unknown} [content] the form's fields, or an explanation for the user
 * @property {(field: Field) => unknown[] | Promise<unknown[]>} [warnings] returns warnings about irreversible effects.
 *     Unless all are falsy, the user must confirm them in a second step
 * @property {(field: Field) => Promise<unknown>} send
 * @property {(answer: unknown) => void} [done] receives the result of `send`, after the page has been reloaded
 */

/**
 * The timeout of an administrative request, in milliseconds. It is long because password hashing is deliberately slow,
 * and because changing a table's settings involves every shard.
 */
const CHANGE_TIMEOUT = 60_000;

/**
 * Sends a request that changes the database, with a long timeout. Leaving the page does not cancel the request.
 * @template [T=unknown]
 * @param {Page} page
 * @param {string} path
 * @param {import("./client/index.js").RequestOptions} options
 * @returns {Promise<T>}
 */
export const change = (page, path, options) => page.db.request(path, { ...options, timeout: CHANGE_TIMEOUT });

/**
 * Turns a server's warning into a sentence, with a capital letter and a full stop.
 * @param {string} warning
 */
export const sentence = (warning) => `${warning.charAt(0).toUpperCase()}${warning.slice(1)}.`;

/**
 * Shows a form in a dialog. On submit, the dialog has the user confirm any warnings, sends the request, and reloads the
 * page.
 * @param {Page} page
 * @param {Form} form
 */
export function openForm(page, { title, verb, next = verb, content, warnings = () => [], send, done }) {
  /**
   * The submitted input and its warnings during the confirmation step; otherwise undefined.
   * @type {{field: Field, warnings: unknown[]} | undefined}
   */
  let asked;
  let [busy, failure] = [false, ""];
  const submit = submitted(async (field) => {
    if (busy) {
      return;
    }
    [busy, failure] = [true, ""];
    draw();
    const form = document.querySelector("dialog form");
    try {
      const found = asked ? [] : (await warnings(field)).filter(Boolean);
      if (!form?.isConnected) {
        return; // The user has closed the dialog meanwhile.
      }
      if (found.length === 0) {
        const answer = await send(asked?.field ?? field);
        await page.reload();
        return done?.(answer);
      }
      asked = { field, warnings: found };
    } catch (error) {
      [asked, failure] = [undefined, explained(error)];
    }
    busy = false;
    draw();
  });
  const back = () => {
    asked = undefined;
    draw();
  };
  // A double click or a second Enter must not confirm warnings that the user has not yet read.
  const once = (/** @type {MouseEvent} */ event) => event.detail > 1 && event.preventDefault();
  const draw = () => {
    page.dialog(
      title,
      html`<form class="stack" autocomplete="off" @submit=${submit}>
        <div class="stack" ?hidden=${Boolean(asked)}>${content}</div>
        ${asked ? html`<div class="stack" id="warnings" tabindex="-1">${asked.warnings.map((one) => notice("warn", one))}</div>` : nothing}
        ${failure ? notice("bad", failure) : nothing}
        <p class="row">
          <button class="send" aria-disabled=${busy} @click=${once}>
            ${busy ? html`<span class="spinner"></span>` : nothing}${asked ? `Yes, ${verb.toLowerCase()}` : next}
          </button>
          <button type="button" ?disabled=${busy} @click=${asked ? back : page.closeDialog}>${asked ? "Back" : "Cancel"}</button>
        </p>
      </form>`,
    );
    /** @type {HTMLElement | null} */ (
      document.querySelector(asked ? "#warnings" : "dialog :is(input, select, textarea)")
    )?.focus();
    document.querySelector("dialog [role=alert]")?.scrollIntoView({ block: "nearest" });
  };
  draw();
}

/**
 * Renders the button that opens a form in a dialog.
 * @param {Page} page
 * @param {Form} form
 * @param {string} [label] a short label for use in a table row, which must be the start of the form's title. Default:
 *     the whole title
 */
export const formButton = (page, form, label) =>
  html`<button type="button" class=${label ? "plain" : ""} aria-label=${form.title} aria-haspopup="dialog"
    @click=${() => openForm(page, form)}>${label ?? form.title}</button>`;

/** @param {string} current */
export const adminHeading = (
  current,
) => html`${heading("Admin", { below: "The ledger records every change that you make here." })}
  ${tabs(current, { Principals: address("principals"), Tables: address("rules"), "Legal holds": address("holds") })}`;

/**
 * Renders a card with a table of items, such as principals. The last cell of each row holds the row's buttons.
 * @param {string} title
 * @param {unknown} button
 * @param {string[]} columns the column headings, except for the column of buttons
 * @param {unknown[][]} rows
 */
export function adminCard(title, button, columns, rows) {
  const head = [...columns, html`<th scope="col"><span class="unseen">Actions</span></th>`];
  const body = rows.map(
    ([name, ...cells]) => html`<tr><th scope="row">${name}</th>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`,
  );
  return html`<section class="card admin" aria-label=${title}>
    <div class="title"><h2>${title}</h2>${button}</div>
    ${rows.length > 0 ? grid(`Table of the ${title.toLowerCase()}`, head, body) : html`<p class="empty">There are none.</p>`}
  </section>`;
}
