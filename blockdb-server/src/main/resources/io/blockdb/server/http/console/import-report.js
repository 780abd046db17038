// Renders the server's report on an import or its dry run.

import { parseJson } from "./client/codec.js";
import { inWords } from "./import-options.js";
import { html, nothing } from "./lit/lit-html.js";
import { grid, notice, stored } from "./parts.js";
import { counted, digits, sentence } from "./text.js";

/**
 * @typedef {object} Line
 * @property {number} line
 * @property {"put" | "delete" | "skip" | "fail"} action
 * @property {string} [reason]
 * @property {string} [table]
 * @property {string} [key]
 * @property {string} [value]
 */

/**
 * @typedef {object} Report
 * @property {boolean} dry_run
 * @property {"csv" | "tsv" | "jsonl" | "xlsx"} format
 * @property {string} encoding
 * @property {string} [hidden]
 * @property {string} [separator]
 * @property {number} [header_line]
 * @property {Record<string, "text" | "number" | "date">} [columns]
 * @property {Line[]} rows
 * @property {number} lines
 * @property {number} imported
 * @property {number} existing
 * @property {number} failed
 * @property {number} expired
 * @property {string[]} tables the tables that are written. The lines of an export name their own
 * @property {number} [repeated_keys]
 * @property {number} [replacing]
 * @property {string[]} not_checked
 */

/**
 * Returns the top-level fields of an imported row's value as strings, preserving all digits of numbers. Returns
 * undefined if the value is not a JSON object.
 * @param {Line} line
 * @returns {Record<string, string> | undefined}
 */
export function fieldsOf({ value = "" }) {
  try {
    const fields = value.startsWith("{") ? Object.entries(/** @type {object} */ (parseJson(value, String))) : undefined;
    return (
      fields &&
      Object.fromEntries(
        fields.map(([name, field]) => [name, typeof field === "string" ? field : JSON.stringify(field)]),
      )
    );
  } catch {
    return undefined;
  }
}

/** @param {Report} report */
function recordsGrid({ rows, columns }) {
  const records = rows.filter(({ action }) => action === "put" || action === "delete");
  const parsed = records.map(fieldsOf);
  const names = parsed.every(Boolean) ? Object.keys(Object.assign({}, ...parsed)) : [];
  /** @param {string} name */
  const style = (name) => (columns?.[name] === "number" ? "number" : "");
  const head =
    names.length > 0
      ? names.map((name) => html`<th scope="col" class=${style(name)}>${stored(name, 40)}</th>`)
      : ["Value"];
  /** @type {(record: Line, i: number) => unknown} */
  const cells = ({ action, value = "" }, i) =>
    names.length > 0
      ? names.map((name) => html`<td class=${style(name)}>${stored(parsed[i]?.[name] ?? "", 60)}</td>`)
      : html`<td>${action === "delete" ? "Deletes the key" : stored(value, 120)}</td>`;
  const body = records.map(
    (record, i) =>
      html`<tr><td class="tight soft">${record.line}</td><th scope="row">${stored(record.key ?? "", 60)}</th>${cells(record, i)}</tr>`,
  );
  return records.length > 0
    ? html`<h3>The first records</h3>${grid("The first records", ["Line", "Key", ...head], body)}`
    : nothing;
}

/** @param {Line[]} lines */
const reasons = (lines) =>
  html`<ul class="reasons" tabindex="0">
    ${lines.map(({ line, reason = "" }) => html`<li><span class="soft">Line ${digits(line)}</span>${stored(sentence(inWords(reason)), 1000)}</li>`)}
  </ul>`;

/**
 * Renders warnings about imported rows that replace an earlier row of the file, or an existing record, in a versioned
 * table.
 * @param {Report} report
 */
export function replacements({ repeated_keys = 0, replacing = 0, dry_run }) {
  const rows = (/** @type {number} */ count) => counted(count, "row replaces", "rows replace");
  const advice = dry_run ? " To keep every row, choose another key." : "";
  return [
    repeated_keys > 0 &&
      `${rows(repeated_keys)} an earlier row of this file that has the same key. Lists and sums have only the last one.${advice}`,
    replacing > 0 && `${rows(replacing)} a record that the table already has. The history keeps the old value.`,
  ].map((text) => (text ? notice("warn", text) : nothing));
}

/**
 * Renders the first lines of the chosen file, unparsed.
 * @param {string[]} lines
 */
export function headView(lines) {
  const items = lines.map((text, i) => html`<li><span class="soft">Line ${i + 1}</span> ${stored(text, 200)}</li>`);
  return lines.length > 0
    ? html`<section class="card"><h2>The file begins like this</h2><ul class="reasons" tabindex="0">${items}</ul></section>`
    : nothing;
}

/**
 * Renders the card with the result of an import or a dry run.
 * @param {Report} report
 * @param {boolean} [stale] whether the import options have changed since the report was made
 */
export function reportView(report, stale = false) {
  const { dry_run, rows, failed } = report;
  const failing = rows.filter(({ action }) => action === "fail");
  const skipped = rows.filter(({ action }) => action === "skip");
  const more = failed > failing.length ? ` These are the first ${failing.length}.` : "";
  const failures = html`<strong>${counted(failed, "row")} ${dry_run ? "cannot" : "could not"} be written.</strong>${more}${reasons(failing)}`;
  return html`<section class="card report" aria-busy=${stale}>
    <div class="title">
      <h2>${dry_run ? "Dry run" : "Result"}</h2>
      <span class="row" role="status">
        <span class="tag">${counted(report.lines, "row")} read</span>
        <span class="tag">${digits(report.imported)} ${dry_run ? "to write" : "written"}</span>
        ${report.existing > 0 ? html`<span class="tag">${digits(report.existing)} already there</span>` : nothing}
        ${report.expired > 0 ? html`<span class="tag">${digits(report.expired)} expired</span>` : nothing}
      </span>
    </div>
    ${failed > 0 ? notice("warn", failures) : nothing}
    ${report.hidden ? notice("warn", sentence(report.hidden)) : nothing}
    ${report.not_checked.map((gap) => notice("info", `Not checked: ${gap}.`))} ${recordsGrid(report)}
    ${skipped.length > 0 ? html`<details><summary>Lines that are skipped</summary>${reasons(skipped)}</details>` : nothing}
  </section>`;
}
