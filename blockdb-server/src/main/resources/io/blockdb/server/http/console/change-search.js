// The search controls shared by the Changes page (one table) and the Activity page (all tables).

import { columnsOf } from "./fields.js";
import { keyed } from "./lit/directives/keyed.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { notice, selectField, stored, submitted } from "./parts.js";
import { paramsOf, queryOf, searchOf } from "./query.js";
import { SEARCH_BUTTON, searchField, searchView } from "./search.js";
import { momentInWords } from "./text.js";
import { inputOf, localTime, momentOf, presets, unlessPresent } from "./zone.js";

/** @typedef {import("./page.js").Page} Page */

const FIELDS_OFFERED = 500;
const NOTE_LENGTH_MAX = 2000;

/** @type {Map<string, {words: string, kinds?: import("./client/index.js").ChangeKind[]}>} */
const KINDS = new Map([
  ["", { words: "everything" }],
  ["records", { words: "only records" }],
  ["rules", { words: "administrative changes" }],
  ["added", { words: "new records", kinds: ["added"] }],
  ["edited", { words: "all but new records", kinds: ["changed", "deleted", "expired", "erased"] }],
  ["changed", { words: "corrections", kinds: ["changed"] }],
  ["deleted", { words: "deletions", kinds: ["deleted"] }],
  ["expired", { words: "expiries", kinds: ["expired"] }],
  ["erased", { words: "erasures", kinds: ["erased"] }],
]);

/** @param {URLSearchParams} params */
export const kindIn = (params) => (params.get("kind") ?? "").replace(/^all$/, "");

/**
 * Converts the URL's parameters to options for the client's `diff`.
 * @param {URLSearchParams} params
 */
export function questionOf(params) {
  const [table, prefix, from, to, author, endUser] = ["table", "prefix", "from", "to", "author", "for"].map(
    (name) => params.get(name) || undefined,
  );
  const shown = KINDS.get(kindIn(params));
  if (!shown) {
    throw new Error(`the address names an unknown kind of change, “${kindIn(params)}”: remove it`);
  }
  return {
    ...{ table, prefix, from, to: unlessPresent(to ?? ""), kinds: shown.kinds },
    author: endUser ? `${author ?? ""}/${endUser}` : author,
    changedField: params.get("changed") || undefined,
    where: searchOf(queryOf(params)).where,
  };
}

/**
 * Returns a short phrase for each search criterion in the URL's parameters.
 * @type {(params: URLSearchParams, path: string) => string[]}
 */
function formInWords(params, path) {
  /** @type {Record<string, (value: string) => string>} */
  const words = {
    kind: () => KINDS.get(kindIn(params))?.words ?? "?",
    ...(path === "activity" && { table: (table) => `in ${table}` }),
    from: (moment) => `after ${momentInWords(moment)}`,
    to: (moment) => `until ${momentInWords(moment)}`,
    author: (author) => `by ${author}`,
    for: (user) => `on behalf of ${user}`,
    reference: (reference) => `reference ${reference}`,
    part: (part) => `key contains “${part}”`,
    changed: (field) => `${field} has changed`,
    prefix: (prefix) => `key begins with “${prefix}”`,
  };
  return Object.entries(words).flatMap(([name, said]) => (params.get(name) ? said(String(params.get(name))) : []));
}

/**
 * Renders a date input. Renders a text input instead if the URL gives a time of day or a block height.
 * @type {(label: string, name: string, moment: string) => unknown}
 */
function dayField(label, name, moment) {
  const { day, clock } = inputOf(moment);
  // A date in the URL means the end of that day in UTC. Spell that time out, because it need not end a day in the
  // user's time zone.
  const exact = moment.replace(/^\d{4}-\d\d-\d\d$/, "$&T23:59:59.999999Z");
  const [type, value] = moment && (clock || !day) ? ["text", exact] : ["date", day];
  return html`<label>${label} <input name=${name} type=${type} value=${value} max=${localTime().day} /></label>`;
}

/**
 * Renders the inputs for a period. A preset such as "last week" only fills in the two dates, so that the URL keeps its
 * meaning later.
 * @param {URLSearchParams} params
 */
function periodFields(params) {
  const periods = presets();
  const [from, to] = ["from", "to"].map((name) => params.get(name) ?? "");
  const presetOf = (/** @type {string[]} */ moments) =>
    [...periods].find(([, days]) => days.every((day, i) => momentOf(day) === moments[i]))?.[0] ?? "other days";
  const changed = (/** @type {Event} */ { target, currentTarget }) => {
    const [preset, ...days] = /** @type {NodeListOf<HTMLInputElement>} */ (
      /** @type {Element} */ (currentTarget).querySelectorAll("select, input")
    );
    if (target === preset) {
      for (const [i, day] of (periods.get(preset.value) ?? []).entries()) {
        days[i].value = day;
      }
    } else {
      preset.value = presetOf(days.map(({ value }) => momentOf(value)));
    }
  };
  const options = [...periods.keys(), "other days"].map((name) => [name]);
  return html`<div class="days" @change=${changed}>
    ${selectField("Period", "", options, presetOf([from, to]))}
    ${dayField("After the end of", "from", from)} ${dayField("Until the end of", "to", to)}
  </div>`;
}

/**
 * Returns a function that renders the search controls for a list of changes.
 * @param {Page} page
 * @param {"changes" | "activity"} path
 * @param {unknown} fields the form fields that are specific to the calling page
 * @param {{value?: Uint8Array | null}[]} records sample records, whose fields are offered in filters
 */
export function changeSearch(page, path, fields, records) {
  const { params, user } = page;
  const [query, table] = [queryOf(params), params.get("table") ?? ""];
  /** @type {import("./search.js").Go} */
  const go = (changes) => {
    const next = paramsOf(table, { ...query, ...changes });
    for (const [name, typed] of new FormData(document.forms.namedItem("period") ?? undefined)) {
      next.delete(name);
      if (typed) {
        next.set(name, name === "from" || name === "to" ? momentOf(String(typed)) : String(typed));
      }
    }
    page.go(address(path, next));
  };
  const absent = [
    path === "activity" ? "expired" : [],
    path === "activity" && user.audits ? [] : ["records", "rules"],
  ].flat();
  const kinds = [...KINDS].flatMap(([name, { words }]) => (absent.includes(name) ? [] : [[name, words]]));
  const columns = columnsOf(records).slice(0, FIELDS_OFFERED);
  const changed = html`<label>Changed field
      <input name="changed" type="search" list="known-fields" .value=${params.get("changed") ?? ""} autocapitalize="none" spellcheck="false" />
    </label>
    <datalist id="known-fields">${columns.map(({ field }) => html`<option value=${field}></option>`)}</datalist>`;
  const form = html`<form name="period" class="fields period" role="search" autocomplete="off" @submit=${submitted(() => go({}))}>
    ${periodFields(params)}
    ${selectField("Show", "kind", kinds, kindIn(params))} ${fields}
    ${user.reads(table) || params.has("changed") ? changed : nothing}
    ${user.reads(table) || query.text ? searchField("Any field contains", "text", query.text) : nothing}
    ${SEARCH_BUTTON}
  </form>`;
  // Keying the form by the page visit recreates its inputs, so that the browser's Back button restores their earlier
  // values.
  return searchView(page, query, columns, go, {
    form: keyed(page, form),
    asked: formInWords(params, path),
  });
}

/**
 * @typedef {{searched: string, warnings: string[]}} Notes the server's description of what it searched, and its
 *     warnings about what it could not search
 */

/**
 * Returns the notes with further warnings added, without duplicates. Each page of a result may bring different
 * warnings.
 * @type {(notes: Notes, more: string[]) => Notes}
 */
export const withWarnings = (notes, more) => ({ ...notes, warnings: [...new Set([...notes.warnings, ...more])] });

/** @param {Notes} notes */
export const warningsView = ({ warnings }) =>
  warnings.map((warning) => notice("warn", stored(warning, NOTE_LENGTH_MAX)));

/**
 * Renders an empty result together with the scope of the search, so that nobody concludes too much from it.
 * @type {(params: URLSearchParams, notes: Notes) => unknown}
 */
export function emptyView(params, { searched, warnings }) {
  const [from, to] = ["from", "to"].map((name) => params.get(name) && momentInWords(String(params.get(name))));
  return html`<div class="empty">
    <p><strong>${warnings.length > 0 ? "Nothing was found, but not everything could be searched." : "Nothing was found."}</strong></p>
    <p>${stored(searched, NOTE_LENGTH_MAX)} The period runs from ${from || "the beginning"} until ${to || "now"}.</p>
  </div>`;
}
