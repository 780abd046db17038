// Small lit-html templates shared by several pages. Templates insert strings as text, never as markup.

import { html, nothing } from "./lit/lit-html.js";
import { isoOf, shortened, textOrHex, timeOf, visible } from "./text.js";

/** The SVG path of each icon, on a grid of 24 by 24. */
const ICONS = {
  check: "M5 12.5l4.5 4.5L19 7.5",
  cross: "M6.5 6.5l11 11M17.5 6.5l-11 11",
  dash: "M7 12h10",
  dots: "M6 12h.01M12 12h.01M18 12h.01",
  alert: "M12 6v7.5M12 18h.01",
  info: "M12 18v-7M12 6.5h.01",
  plus: "M12 5.5v13M5.5 12h13",
  pen: "M5 19l1-4.5L16 4.5 19.5 8l-10 10z",
  clock: "M12 7.5V12l3 2M12 3.5a8.5 8.5 0 100 17 8.5 8.5 0 000-17z",
  lock: "M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 017 0v3",
  key: "M11 12h9M17 12v3.5M7.5 8.5a3.5 3.5 0 100 7 3.5 3.5 0 000-7z",
  save: "M12 4v11M7.5 11l4.5 4.5 4.5-4.5M5 20h14",
  search: "M15.5 15.5L20 20M10.5 4a6.5 6.5 0 100 13 6.5 6.5 0 000-13z",
  up: "M12 19V6M7 10.5l5-5 5 5",
  down: "M12 5v13M7 13.5l5 5 5-5",
};

/** @typedef {keyof typeof ICONS} Icon */

/** @param {Icon} name */
export const icon = (name) =>
  html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;

/**
 * Renders untrusted stored text or bytes. Invisible characters are escaped, and bidirectional text is isolated so that
 * it cannot reorder its surroundings.
 * @param {string | Uint8Array} text
 * @param {number} [length] the maximum number of characters to show
 */
export function stored(text, length = 300) {
  const shown = typeof text === "string" ? text : textOrHex(text);
  const isAmount = /^(\D{1,4})?\d[\d.,']{0,29}(\D{1,4})?$/.test(shown);
  return html`<bdi class=${isAmount ? "stored amount" : "stored"}>${visible(shortened(shown, length))}</bdi>`;
}

/**
 * Renders a timestamp, with its ISO 8601 form as the tooltip.
 * @param {number} micros microseconds since the Unix epoch
 * @param {(micros: number) => string} [form] formats the visible text
 */
export const time = (micros, form = timeOf) =>
  html`<time datetime=${isoOf(micros)} title=${isoOf(micros)}>${form(micros)}</time>`;

/**
 * Renders a page's heading.
 * @param {unknown} title
 * @param {{above?: [string, string][], below?: unknown, actions?: unknown}} [around] `above` holds the breadcrumbs, as
 *     pairs of name and URL
 */
export function heading(title, { above = [], below, actions } = {}) {
  const trail = above.map(([name, to]) => html`<a href=${to}>${stored(name)}</a>`);
  return html`<div class="heading">
    <div>
      ${above.length > 0 ? html`<nav class="trail" aria-label="Path">${trail}</nav>` : nothing}
      <h1 tabindex="-1">${title}</h1>
      ${below ? html`<div class="below">${below}</div>` : nothing}
    </div>
    ${actions ? html`<div class="row">${actions}</div>` : nothing}
  </div>`;
}

/**
 * Renders a row of tabs that link to related pages.
 * @param {string} current the name of the selected tab
 * @param {Record<string, string>} addresses the URL of each tab, by its name
 */
export const tabs = (current, addresses) => html`<nav class="menu tabs" aria-label="Views">
  ${Object.entries(addresses).map(
    ([name, to]) => html`<a href=${to} aria-current=${name === current ? "page" : nothing}>${name}</a>`,
  )}
</nav>`;

/**
 * Renders a labelled drop-down list for a form.
 * @param {string} label
 * @param {string} name
 * @param {string[][]} options each option's value, followed by its label if that differs
 * @param {string} [chosen] the selected value. Default: the first option's
 */
export const selectField = (label, name, options, chosen = options[0]?.[0]) => html`<label>${label}
  <select name=${name} aria-label=${label}>
    ${options.map(([value, text = value]) => html`<option value=${value} .selected=${value === chosen}>${visible(text)}</option>`)}
  </select>
</label>`;

/**
 * @param {unknown} label
 * @param {string} name
 * @param {boolean} checked
 * @param {() => void} [changed]
 */
export const checkbox = (label, name, checked, changed) =>
  html`<label class="checkbox"><input type="checkbox" name=${name} .checked=${checked} @change=${changed} />${label}</label>`;

/**
 * @param {"info" | "good" | "warn" | "bad"} kind
 * @param {unknown} content
 * @param {Icon} [sign]
 */
export function notice(kind, content, sign) {
  /** @type {Record<typeof kind, Icon>} */
  const signs = { info: "info", good: "check", warn: "alert", bad: "cross" };
  return html`<div class="notice ${kind}" role=${kind === "bad" ? "alert" : nothing}>
    <span class="disc">${icon(sign ?? signs[kind])}</span>
    <div>${content}</div>
  </div>`;
}

/**
 * Renders pairs of name and content as a description list, omitting pairs whose content is undefined.
 * @param {[unknown, unknown][]} rows
 */
export function facts(rows) {
  const given = rows.filter(([, content]) => content !== undefined);
  return html`<dl class="facts">${given.map(([name, content]) => html`<div><dt>${name}</dt><dd>${content}</dd></div>`)}</dl>`;
}

/** @param {string} name */
export const numberColumn = (name) => html`<th scope="col" class="number">${name}</th>`;

export const PROOF_COLUMN = html`<th scope="col" class="tight"><span class="unseen">Proof</span></th>`;

/**
 * Renders a table that scrolls horizontally, also by keyboard, if it is too wide.
 * @param {string} label
 * @param {unknown[]} columns for each column, its heading as a string or as a `th` template
 * @param {unknown} rows the `tr` templates
 */
export function grid(label, columns, rows) {
  const head = columns.map((column) => (typeof column === "string" ? html`<th scope="col">${column}</th>` : column));
  return html`<div class="scroll" role="region" aria-label=${label} tabindex="0">
    <table><thead><tr>${head}</tr></thead><tbody>${rows}</tbody></table>
  </div>`;
}

/**
 * Renders a button that runs a slow action, and shows a spinner meanwhile. The button is never really disabled, so that
 * it keeps the keyboard focus.
 * @param {import("./page.js").Page} page
 * @param {string} label
 * @param {() => unknown} work
 * @param {{sign?: Icon, primary?: boolean}} [look]
 */
export function action(page, label, work, { sign, primary } = {}) {
  const busy = page.isBusy(label);
  // A page stays visible while the next page loads, but its signal is aborted, so it can send no more requests.
  const ended = page.signal.aborted;
  return html`<button type="button" class=${primary ? "send" : ""} aria-disabled=${busy || ended} @click=${() => ended || page.act(label, work)}>
    ${busy ? html`<span class="spinner"></span>` : sign ? icon(sign) : nothing}${label}
  </button>`;
}

/**
 * Returns a listener for a form's submit event, which calls `use` instead of submitting the form.
 * @param {(field: (name: string) => string) => unknown} use receives a function that returns a field's value by its
 *     name
 */
export function submitted(use) {
  return (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const data = new FormData(/** @type {HTMLFormElement} */ (event.currentTarget));
    use((name) => String(data.get(name) ?? ""));
  };
}

/**
 * Makes the browser download a file that consists of the concatenated pieces.
 * @param {string} name
 * @param {(string | Uint8Array)[]} pieces
 */
export function download(name, pieces) {
  const parts = pieces.map((piece) => (typeof piece === "string" ? piece : piece.slice()));
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/**
 * Renders a button that downloads a file.
 * @param {string} label
 * @param {string} name the file's name
 * @param {() => (string | Uint8Array)[]} pieces
 */
export const saveButton = (label, name, pieces) =>
  html`<button type="button" @click=${() => download(name, pieces())}>${icon("save")}${label}</button>`;
