// The options for importing a file: their form, and their conversion to request parameters.

import { html, nothing } from "./lit/lit-html.js";
import { visible } from "./text.js";

/**
 * @typedef {ReturnType<typeof newChoices>} Choices
 * @typedef {{[Name in keyof Choices]: Choices[Name] extends string ? Name : never}[keyof Choices]} TextChoice
 */

/** Maps the command-line options that the server's messages mention to the labels of the corresponding form fields. */
const LABELS = /** @type {Record<string, string>} */ ({
  "--dry-run": "Dry run",
  "--key": "Key",
  "--key-template": "Key template",
  "--format": "Format",
  "--sheet": "Sheet",
  "--array": "Array with the rows",
  "--separator": "Separator",
  "--encoding": "Encoding",
  "--header-line": "Header line",
  "--skip-footer": "Totals and footers",
  "--type": "Column types",
  "--decimal-comma": "Numbers look like 1.234,50",
  "--decimal-point": "Numbers look like 1,234.50",
  "--date-format": "Dates look like",
  "--columns": "Column names",
  "--value": "Store only this column",
  "--pad": "Missing cells are empty",
  "--escapes": "Backslashes are escapes",
});

const SEPARATORS = { ",": "Comma", ";": "Semicolon", "\t": "Tab", "|": "Bar |" };
const FORMATS = { csv: "CSV", tsv: "TSV", jsonl: "JSON", xlsx: "Excel" };
/** @type {[string, string][]} */
const FOOTERS = [
  ["", "Warn about them"],
  ["auto", "Leave them out"],
  ["1", "Leave out the last row"],
  ["2", "Leave out the last 2 rows"],
  ["3", "Leave out the last 3 rows"],
  ["0", "They are records"],
];
const ENCODINGS = [
  "UTF-8",
  "windows-1252",
  "windows-1250",
  "windows-1251",
  "ISO-8859-15",
  "UTF-16LE",
  "Shift_JIS",
  "GBK",
];
const DATES = ["dd.MM.yyyy", "dd/MM/yyyy", "MM/dd/yyyy", "dd.MM.yy", "MM/dd/yy", "dd-MMM-yy", "yyyyMMdd"];

/**
 * Replaces the command-line options in a server's message with the labels of their form fields.
 * @param {string} message
 */
export const inWords = (message) =>
  message.replace(/--[a-z-]+/g, (option) => (LABELS[option] ? `“${LABELS[option]}”` : option));

/**
 * Returns whether a column's name suggests a unique identifier, such as "id" or "invoice no".
 * @param {string} column
 */
export const isIdentifier = (column) =>
  /^(.*[ _-])?(id|key|no\.?|nr\.?|number)$/i.test(column) || /[a-z]I[dD]$/.test(column);

/**
 * Returns the default import options for a file.
 * @param {string} file the file's name
 * @param {string | null} table the table given in the URL, or null to derive the table's name from the file's
 */
export function newChoices(file, table) {
  const stem =
    file
      .replace(/\..*/, "")
      .replace(/[^A-Za-z0-9]+/g, "-")
      .replace(/^-|-$/g, "")
      .slice(0, 40)
      .toLowerCase() || "imported";
  return {
    table: table ?? stem,
    /** The source of the records' keys: "column NAME", "template" or "export". Empty until it is chosen or guessed. */
    key: "",
    template: `${stem}/{#line}`,
    format: "",
    sheet: "",
    array: "",
    separator: "",
    encoding: "",
    headerLine: "",
    footer: "",
    columns: "",
    value: "",
    /** @type {Map<string, string>} */
    types: new Map(),
    decimal: "",
    dates: "",
    pad: false,
    escapes: false,
    rewrite: false,
  };
}

/**
 * @param {Choices} choices
 * @param {string} type
 */
const hasType = (choices, type) => [...choices.types.values()].includes(type);

/**
 * Converts the import options to the query parameters of the import request, omitting empty options.
 * @param {Choices} choices
 */
export function queryOf(choices) {
  const query = {
    key: /^column (.*)/s.exec(choices.key)?.[1],
    key_template: choices.key === "template" && choices.template,
    format: choices.format,
    sheet: choices.sheet,
    array: choices.array,
    separator: choices.separator,
    encoding: choices.encoding,
    header_line: choices.headerLine,
    skip_footer: choices.footer,
    columns: choices.columns,
    value: choices.value,
    type: [...choices.types].map(([column, type]) => `"${column.replaceAll('"', '""')}=${type}"`).join(","),
    decimal_comma: hasType(choices, "number") && choices.decimal === "comma",
    decimal_point: hasType(choices, "number") && choices.decimal === "point",
    date_format: hasType(choices, "date") && choices.dates,
    pad: choices.pad,
    escapes: choices.escapes,
  };
  return { table: choices.table, ...Object.fromEntries(Object.entries(query).filter(([, value]) => value)) };
}

/**
 * Renders a labelled drop-down list.
 * @param {unknown} label
 * @param {[string, string][]} options pairs of value and label
 * @param {string} value
 * @param {(value: string) => void} set
 */
function select(label, options, value, set) {
  const changed = (/** @type {Event} */ event) => set(/** @type {HTMLSelectElement} */ (event.target).value);
  return html`<label><span>${label}</span><select @change=${changed}>
    ${options.map(([each, name]) => html`<option value=${each} .selected=${each === value}>${name}</option>`)}
  </select></label>`;
}

/**
 * Renders the form with the import options.
 * @param {Choices} choices the options, which the form modifies in place
 * @param {object} known
 * @param {string[]} known.columns
 * @param {string[]} known.sheets
 * @param {string[]} known.tables the tables that the user may write to
 * @param {boolean} known.versioned whether the table is versioned and readable, so that unchanged rows can be detected
 * @param {import("./import-report.js").Report} [known.report]
 * @param {() => void} changed
 */
export function optionsForm(choices, { columns, sheets, tables, versioned, report }, changed) {
  /** @param {TextChoice} name */
  const setter = (name) => (/** @type {string} */ value) => {
    choices[name] = value;
    // These options can change the file's columns, so reset the key column and the column types.
    if (["format", "sheet", "array", "separator", "encoding", "headerLine", "columns"].includes(name)) {
      choices.key = choices.key === "template" ? choices.key : "";
      choices.types.clear();
    }
  };
  /** @type {(label: string, name: TextChoice, options: Record<string, string>, first: string) => unknown} */
  const choice = (label, name, options, first) =>
    select(label, [["", first], ...Object.entries(options)], choices[name], setter(name));
  /** @type {(label: string, name: TextChoice, hint?: string, suggestions?: string[]) => unknown} */
  const text = (label, name, hint = "", suggestions = []) => html`<label><span>${label}</span>
    <input name=${name} .value=${choices[name]} placeholder=${hint} list="import-${name}" autocomplete="off" spellcheck="false"
      @change=${(/** @type {Event} */ event) => setter(name)(/** @type {HTMLInputElement} */ (event.target).value.trim())} />
    <datalist id="import-${name}">${suggestions.map((each) => html`<option value=${each}></option>`)}</datalist>
  </label>`;
  /** @type {(label: string, name: "pad" | "escapes" | "rewrite") => unknown} */
  const flag = (label, name) => {
    const toggle = () => {
      choices[name] = !choices[name];
    };
    return html`<label class="flag"><input type="checkbox" .checked=${choices[name]} @change=${toggle} />${label}</label>`;
  };
  const workbook = sheets.length > 0 || report?.format === "xlsx";
  const untyped = workbook ? { "": "As in the workbook", text: "Text" } : { "": "Text" };
  /** @param {string} column */
  const typeOf = (column) =>
    select(
      html`<bdi>${visible(column)}</bdi>`,
      Object.entries({ ...untyped, number: "Number", date: "Date" }),
      choices.types.get(column) ?? "",
      (type) => (type ? choices.types.set(column, type) : choices.types.delete(column)),
    );
  /** @param {string | number | undefined} what */
  const found = (what) => (what ? `Found: ${what}` : "Auto-detect");

  /** @type {(sheet: string) => [string, string]} */
  const named = (sheet) => [sheet, visible(sheet)];
  const keys = {
    ...Object.fromEntries(columns.map((column) => [`column ${column}`, visible(column)])),
    template: "Several columns, or the line",
    export: "The file is an export",
  };
  const rows = report?.format !== "jsonl";
  const separator = /** @type {Record<string, string>} */ (SEPARATORS)[report?.separator ?? ""];
  const ofRows = html`${workbook ? nothing : choice(LABELS["--separator"], "separator", SEPARATORS, found(!choices.separator ? separator : ""))}
    ${text(LABELS["--header-line"], "headerLine", found(report?.header_line))}
    ${select(LABELS["--skip-footer"], FOOTERS, choices.footer, setter("footer"))}`;
  const types = html`<fieldset>
    <legend>${LABELS["--type"]} <span class="soft">Numbers can be added up, and dates compared.</span></legend>
    <div class="choices">
      ${columns.map(typeOf)}
    </div>
    <div class="choices wide notation">
      ${hasType(choices, "number") ? choice("Numbers look like", "decimal", { point: "1,234.50", comma: "1.234,50" }, "Auto-detect") : nothing}
      ${hasType(choices, "date") ? text(LABELS["--date-format"], "dates", "Auto-detect", DATES) : nothing}
    </div>
  </fieldset>`;

  return html`<form class="import" @change=${changed} @submit=${(/** @type {Event} */ event) => event.preventDefault()}>
    <div class="choices wide">
      ${sheets.length > 1 ? select(LABELS["--sheet"], [["", "Choose one"], ...sheets.map(named)], choices.sheet, setter("sheet")) : nothing}
      ${text("Table", "table", "", tables)} ${choice(LABELS["--key"], "key", keys, "Auto-detect")}
      ${choices.key === "template" ? text(LABELS["--key-template"], "template", "{year}/{id}") : nothing}
      ${choice(LABELS["--format"], "format", FORMATS, found(report && !choices.format ? FORMATS[report.format] : ""))}
      ${workbook || (report && rows) ? nothing : text(LABELS["--array"], "array", "None")}
      ${workbook ? nothing : text(LABELS["--encoding"], "encoding", found(report?.encoding), ENCODINGS)} ${rows ? ofRows : nothing}
    </div>
    ${choices.key === "template" ? html`<p class="soft">Put columns in braces, such as {year}/{id}. {#line} is the number of the line.</p>` : nothing}
    ${rows && columns.length > 0 && choices.key !== "export" ? types : nothing}
    <details>
      <summary>More options</summary>
      <div class="choices">
        ${text(LABELS["--value"], "value", "All columns", columns)}
        ${rows ? text(LABELS["--columns"], "columns", "id,text,amount") : nothing}
      </div>
      <div class="row flags">
        ${rows && !workbook ? html`${flag(LABELS["--pad"], "pad")} ${flag(LABELS["--escapes"], "escapes")}` : nothing}
        ${versioned ? flag("Write unchanged rows again", "rewrite") : nothing}
      </div>
    </details>
  </form>`;
}
