// The search and filter controls above a list. Each control changes the URL, which reloads the page with the new query.

import { writtenName } from "./client/find/fields.js";
import { labelOf } from "./fields.js";
import { live } from "./lit/directives/live.js";
import { html, nothing } from "./lit/lit-html.js";
import { checkbox, icon, notice, selectField, stored, submitted } from "./parts.js";
import { Pager } from "./proofs.js";
import { conditionOf, split, TESTS } from "./query.js";
import { counted, shortened, visible } from "./text.js";
import { inputOf, localTime, momentOf, zone } from "./zone.js";

/**
 * @typedef {import("./fields.js").Column} Column
 * @typedef {import("./query.js").Query} Query
 * @typedef {(changes: Partial<Query>) => void} Go
 */

/** How many records are read to find the fields of a table. */
const SAMPLE = 25;

/**
 * Fetches a table's first records, so that the controls can offer their fields. The records are unverified. A failure
 * gives an empty sample, because the page works without one.
 * @param {import("./page.js").Page} page
 * @param {string} table
 * @param {string} prefix
 */
export function sampleOf({ db, signal }, table, prefix) {
  const first = new Pager(db.scan({ table, prefix, pageSize: SAMPLE + 1, signal }));
  return first.take(SAMPLE, async (entry) => entry).catch(() => []);
}

/** Collects the fields that a search found missing or unreadable in some records, and renders a warning for each. */
export class Gaps {
  /**
   * For each field, a lower bound on the number of records in which it was missing or unreadable.
   * @type {Map<string, number>}
   */
  #counts = new Map();

  /** @param {import("./client/index.js").Gap[]} gaps */
  note = (gaps) => {
    for (const { field: name, missing, unreadable } of gaps) {
      const { field } = split(name);
      this.#counts.set(field, Math.max(missing + unreadable, this.#counts.get(field) ?? 0));
    }
  };

  /**
   * Renders a warning for each field that was missing or unreadable.
   * @param {"record" | "value"} noun what the search examined
   */
  view(noun) {
    return [...this.#counts].map(([field, count]) => {
      const lack =
        field === "*"
          ? "no fields that could be searched, such as an erased value or plain text."
          : html`nothing usable in the field “${stored(labelOf(field))}”. A filter or a sum of this field leaves
              such ${noun}s out${noun === "record" ? ", and an order puts them last" : ""}.`;
      return notice("warn", html`At least ${counted(count, `${noun} has`, `${noun}s have`)} ${lack}`);
    });
  }
}

/** @type {(label: string, name: string, value: string) => unknown} */
export const searchField = (label, name, value) =>
  html`<label>${label} <input name=${name} type="search" .value=${value} autocapitalize="none" spellcheck="false" /></label>`;

export const SEARCH_BUTTON = html`<button class="send">${icon("search")}Search</button>`;

/**
 * Returns the label of a grouping, such as "date (month)" for `date:month`.
 * @param {string} name
 */
export function groupLabel(name) {
  const { field, suffix } = split(name);
  return labelOf(field) + (suffix ? ` (${suffix})` : "");
}

/**
 * Renders a labelled drop-down list. If `chosen` is not among the options, it is added.
 * @param {string} label
 * @param {string[][]} options pairs of value and label
 * @param {string} chosen
 * @param {(value: string) => void} choose
 */
function choice(label, options, chosen, choose) {
  const changed = (/** @type {Event} */ event) => choose(/** @type {HTMLSelectElement} */ (event.target).value);
  const all = options.some(([value]) => value === chosen) ? options : [...options, [chosen, groupLabel(chosen)]];
  return html`<label>${label}
    <select aria-label=${label} @change=${changed}>
      ${all.map(
        ([value, text]) =>
          html`<option value=${value} .selected=${value === chosen}>${visible(shortened(text, 60))}</option>`,
      )}
    </select>
  </label>`;
}

/**
 * Returns the search text, key prefix and date that are currently typed into the form. Every other control applies them
 * too, so that the form always matches the list below it.
 * @returns {Partial<Query>}
 */
export function typedIn() {
  const data = new FormData(document.forms.namedItem("keys") ?? undefined);
  const [text, prefix, day, time] = ["text", "prefix", "day", "time"].map((name) => String(data.get(name) ?? ""));
  return { text, prefix, at: momentOf(day, time ? time.padEnd(8, ":00") : undefined) };
}

/**
 * @param {Query} query
 * @param {Go} go
 * @param {boolean} readable
 */
export function recordsForm({ text, prefix, at }, go, readable) {
  const { day, clock } = inputOf(at);
  return html`<form name="keys" class="fields" role="search" autocomplete="off" @submit=${submitted(() => go({}))}>
    ${readable || text ? searchField("Any field contains", "text", text) : nothing}
    ${searchField("Key begins with", "prefix", prefix)}
    <label>As it was on <input name="day" type="date" .value=${day} max=${localTime().day} /></label>
    ${at ? html`<label>at (${zone}) <input name="time" type="time" step="1" .value=${clock} /></label>` : nothing}
    ${SEARCH_BUTTON}
  </form>`;
}

/** @param {import("./query.js").Filter} filter */
const filterInWords = ({ field, test, value }) =>
  `${labelOf(split(field).field)} ${TESTS.get(test)?.words ?? "?"} ${value}`.trimEnd();

/** @param {Query} query */
export const hasTextFilter = ({ filters }) => filters.some(({ test }) => TESTS.get(test)?.kind === "text");

/**
 * Renders the button that opens a dialog for choosing the visible columns.
 * @param {import("./page.js").Page} page
 * @param {Column[]} all
 * @param {Column[]} shown
 * @param {Go} go
 */
export function columnChooser(page, all, shown, go) {
  const apply = submitted((checked) => {
    const columns = all.filter((_, i) => checked(String(i))).map(({ field }) => field);
    go({ columns: columns.length < all.length ? columns : [] });
  });
  const form = () => html`<form class="stack" @submit=${apply}>
    <div class="columns">${all.map((one, i) => checkbox(stored(labelOf(one.field), 60), String(i), shown.includes(one)))}</div>
    <p class="row">
      <button class="send">Show these</button><button type="button" @click=${() => go({ columns: [] })}>Show all</button>
    </p>
  </form>`;
  return html`<button type="button" aria-haspopup="dialog" @click=${() => page.dialog("Columns", form())}>
    Columns${shown.length < all.length ? ` (${shown.length} of ${all.length})` : ""}
  </button>`;
}

/**
 * Returns a function that renders the search card: a page's own form, followed by the controls for filters, sums and
 * groups.
 * @param {import("./page.js").Page} page
 * @param {Query} query
 * @param {Column[]} columns the fields to offer
 * @param {Go} go
 * @param {{form: unknown, asked: string[], groups?: boolean}} options `form` is the page's own form, `asked` describes
 *     that form's criteria in words, and `groups` enables "Group by"
 */
export function searchView(page, query, columns, go, options) {
  let fields = columns.filter(({ field }) => field !== "");
  /**
   * The filter that the user is composing; undefined while the filter form is closed.
   * @type {{column: Column, test: string, value: string} | undefined}
   */
  let draft;
  const testsOf = (/** @type {Column} */ { kind }) => [...TESTS].filter(([, test]) => (test.kind ?? kind) === kind);
  const begin = (/** @type {Column} */ column) => {
    draft = { column, test: testsOf(column)[0][0], value: column.kind === "boolean" ? "true" : "" };
    page.redraw();
  };

  /**
   * Returns a column's value and label for a drop-down list. The label keeps its quotes if they are needed to
   * distinguish a field named "a.b" from the field b nested in a.
   * @param {Column} column
   */
  const optionOf = ({ field }) => [
    field,
    fields.some((other) => other.field === labelOf(field)) ? field : labelOf(field),
  ];
  const addField = submitted((typed) => {
    const field = typed("name").split(".").map(writtenName).join(".");
    const { field: kind, conversion } = split(typed("kind"));
    const column = { field, kind: /** @type {Column["kind"]} */ (kind), conversion };
    fields = [...fields.filter((other) => other.field !== field), column];
    page.closeDialog();
    begin(column);
  });
  const otherField = html`<form class="stack" @submit=${addField}>
    <p class="soft">The suggested fields come from a sample of records. Enter another field to filter by it, or to add it up.</p>
    <label>Name <input name="name" required placeholder="customer.city" autocapitalize="none" spellcheck="false" /></label>
    ${selectField("Data type", "kind", [
      ["text", "texts"],
      ["number", "numbers"],
      ["date", "dates"],
      ["date:timestamp", "dates in other formats, as in logs"],
      ["date:epoch_s", "Unix times in seconds"],
      ["date:epoch_ms", "Unix times in milliseconds"],
      ["date:epoch_us", "Unix times in microseconds"],
      ["date:epoch_ns", "Unix times in nanoseconds"],
      ["boolean", "true or false"],
    ])}
    <p><button class="send">Use this field</button></p>
  </form>`;

  /** @param {NonNullable<typeof draft>} filter */
  const builder = (filter) => {
    const { input = "text" } = TESTS.get(filter.test) ?? {};
    const add = submitted(() =>
      page.act("filter", () => {
        const { column, test, value } = filter;
        const conversion = TESTS.get(test)?.kind === "date" ? (column.conversion ?? "") : "";
        const added = { field: column.field + conversion, test, value };
        conditionOf(added);
        go({ filters: [...query.filters, added] });
      }),
    );
    const typing = (/** @type {Event} */ event) => {
      filter.value = /** @type {HTMLInputElement} */ (event.target).value;
    };
    return html`<form class="fields builder" id="builder" aria-label="New filter" @submit=${add}>
      ${choice("Field", fields.map(optionOf), filter.column.field, (name) =>
        begin(fields.find(({ field }) => field === name) ?? fields[0]),
      )}
      ${choice(
        "Condition",
        testsOf(filter.column).map(([name, { words }]) => [name, words]),
        filter.test,
        (test) => {
          Object.assign(filter, { test, value: TESTS.get(test)?.input === input ? filter.value : "" });
          page.redraw();
        },
      )}
      ${
        input === "none"
          ? nothing
          : input === "boolean"
            ? choice(
                "Value",
                [
                  ["true", "true"],
                  ["false", "false"],
                ],
                filter.value,
                (value) => Object.assign(filter, { value }),
              )
            : html`<label>
              Value
              <input type=${input} step="any" required placeholder=${input === "month" ? "2026-03" : ""}
                .value=${live(filter.value)} @input=${typing} />
            </label>`
      }
      <button class="send">Apply</button>
      <button type="button" class="plain" @click=${() => page.dialog("Another field", otherField)}>Another field</button>
    </form>`;
  };

  const toggle = () => {
    if (draft) {
      draft = undefined;
      page.redraw();
    } else {
      begin(fields[0]);
    }
  };
  const adding = () =>
    html`<button type="button" aria-expanded=${Boolean(draft)} @click=${toggle}>${icon(draft ? "dash" : "plus")}Add a filter</button>`;
  const chips = query.filters.map((filter) => {
    const words = filterInWords(filter);
    const remove = () => go({ filters: query.filters.filter((other) => other !== filter) });
    return html`<button type="button" class="chip" aria-label="Remove the filter: ${visible(words)}" @click=${remove}>
      ${stored(words, 80)}${icon("cross")}
    </button>`;
  });
  const sums = () => fields.filter(({ kind }) => kind === "number").map(optionOf);
  const groups = () =>
    fields
      .flatMap(({ field, kind, conversion = "" }) =>
        kind === "date" ? ["day", "month", "year"].map((period) => `${field}${conversion}:${period}`) : field,
      )
      .map((name) => [name, groupLabel(name)]);

  // On a phone, the controls would fill the first screen, so they start collapsed there.
  let unfolded = false;
  const fold = () => {
    unfolded = !unfolded;
    page.redraw();
  };
  const asked = [
    ...options.asked,
    ...(query.text ? [`any field contains “${query.text}”`] : []),
    ...query.filters.map(filterInWords),
  ];

  return () => html`<section class="card search" aria-label="Search">
    <button type="button" class="fold" aria-expanded=${unfolded} @click=${fold}>
      ${icon("search")}<span>Search and filter <span class="soft">${stored(asked.join(" · "))}</span></span>${icon(unfolded ? "up" : "down")}
    </button>
    ${options.form}
    ${
      fields.length + chips.length === 0 && !query.sum && !query.group
        ? nothing
        : html`<div class="refine">
            <div class="row">
              ${chips}
              ${fields.length > 0 ? adding() : nothing}
              ${hasTextFilter(query) ? checkbox("Ignore case", "nocase", query.nocase, () => go({ nocase: !query.nocase })) : nothing}
            </div>
            <div class="row">
              ${choice("Add up", [["", "nothing"], ...sums()], query.sum, (sum) => go({ sum }))}
              ${options.groups ? choice("Group by", [["", "nothing"], ...groups()], query.group, (group) => go({ group })) : nothing}
            </div>
          </div>`
    }
    ${draft ? builder(draft) : nothing}
  </section>`;
}
