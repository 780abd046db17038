// Renders the query result of an evidence file: its rows and sums, derived from the checked entries.

import { sumChanges } from "blockdb/src/change-sums.js";
import { search } from "blockdb/src/find/search.js";
import { causeOf, isPut } from "blockdb/src/verifier/rows.js";
import { summarise } from "blockdb/src/verifier/summary.js";
import { html, nothing } from "lit-html";
import { authorOf, difference, missingValue, tableOf, unchangedOf, validUntil, whole } from "./records.js";
import { counted, keyOf, stored, timeOf } from "./values.js";

/**
 * @typedef {import("./question.js").Question} Question
 * @typedef {import("./records.js").Evidence} Evidence
 * @typedef {import("./records.js").Part} Part
 * @typedef {import("./records.js").Revision} Revision
 * @typedef {import("./records.js").Story} Story
 * @typedef {import("blockdb/src/verifier/rows.js").Step} Step
 * @typedef {import("blockdb/src/verifier/rows.js").Row} Row
 */

const grouped = (/** @type {string} */ decimal) => decimal.replace(/(?<=^-?\d+)(?=(\d{3})+(\.|$))/g, ",");
const columnName = (/** @type {string} */ name) => stored(name.replace(/^sum\((.*?)(:number)?\)$/s, "Sum of $1"));
const warning = (/** @type {unknown} */ text) => html`<p class="erasure">${text}</p>`;

/**
 * Renders the values that one event of a record affected: the new value, the removed value, or the changed fields.
 *
 * @type {(part: Part, step: Step) => unknown}
 */
function valuesOf(part, step) {
  const { kind, entry, replaced } = step;
  const shown = (/** @type {Revision} */ one) => (one.value ? whole(one.value) : missingValue(part, one));
  if (kind === "erased") {
    return html`<p class="aside">Only the value of entry ${entry.sequence}.</p>${shown(entry)}`;
  }
  if (!isPut(step) || !replaced) {
    return isPut(step) ? shown(entry) : replaced && shown(replaced);
  }
  const both = () => html`<p class="aside">Before</p>${shown(replaced)}<p class="aside">After</p>${shown(entry)}`;
  return entry.value ? difference(replaced.value, entry.value, both) : both();
}

/**
 * Renders one event of a record (a write, expiry or erasure) with its time, author and values.
 *
 * @type {(part: Part, step: Step) => unknown}
 */
function stepView(part, step) {
  const [{ kind, timestamp, author, entry, replaced }, cause] = [step, causeOf(step)];
  const place = cause && html`<span class="aside">entry ${cause.sequence}, block ${cause.header.height}</span>`;
  const lasting = replaced?.expiresAt && !entry.expiresAt ? html`<p class="aside">It no longer expires.</p>` : nothing;
  return html`<li>
    <p class="when">${timeOf(timestamp)} ${place}</p>
    <div>
      <p><b>${kind[0].toUpperCase() + kind.slice(1)}</b> ${cause && authorOf(part, author)}</p>
      ${part.values ? valuesOf(part, step) : nothing} ${isPut(step) ? [validUntil(entry.expiresAt), lasting] : nothing}
    </div>
  </li>`;
}

/**
 * Renders one record with its events. An update is followed by the whole value, because a key such as a UUID does not
 * identify the record to a person.
 *
 * @type {(row: Row, isUncompared: boolean) => unknown}
 */
const rowView = ({ part, key, steps, after }, isUncompared) => html`<section class="record">
  <header><h3>${keyOf(key)}</h3></header>
  ${isUncompared ? warning("Not compared: a value is erased, above 128 KiB or not a valid JSON object. The field may be unchanged.") : nothing}
  <ol>
    ${steps.map((step) => stepView(part, step))}
    ${after?.value && steps.some(({ kind }) => kind === "changed") ? html`<li class="result"><p class="when">Value afterwards</p><div>${whole(after.value)}</div></li>` : nothing}
  </ol>
</section>`;

/**
 * Renders warnings about sums that omit unreadable values or mix currencies.
 *
 * @type {(gaps: {field: string, missing: number, unreadable: number}[], currencies: string[]) => unknown}
 */
const limitsOfSums = (gaps, currencies) => [
  gaps.map(({ field, missing, unreadable }) =>
    warning(
      html`These sums leave out ${counted(missing + unreadable, "value")} with nothing readable in ${stored(field)}.`,
    ),
  ),
  currencies.length > 0 ? warning(html`These sums mix the currencies ${stored(currencies.join(", "))}.`) : nothing,
];

/**
 * Renders the sums of the fields in `sum` before and after the changes, and their difference.
 *
 * @type {(summary: import("blockdb/src/verifier/summary.js").AnswerSummary, sum: string) => Promise<unknown>}
 */
async function changeSums({ rows, sumRemarks }, sum) {
  const { sums, gaps, currencies } = await sumChanges(rows, sum);
  const repeats = new Set(rows.map(({ key }) => key)).size < rows.length;
  const cards = sums.map(
    ({ column, figures }) => html`<h2>${columnName(column)}</h2>
      <dl class="counts sums">
        ${["Before", "After", "Difference"].map((name, i) => html`<div><dt>${name}</dt><dd>${stored(grouped(figures[i]))}</dd></div>`)}
      </dl>`,
  );
  return html`${cards} ${sumRemarks.length > 0 ? warning(`Scope of these sums: ${sumRemarks.join("; ")}.`) : nothing}
    ${limitsOfSums(gaps, currencies)}
    ${repeats ? html`<p class="aside">A record with several rows counts once for each, before and after.</p>` : nothing}`;
}

/**
 * Renders the result of a `find` query: the totals of its groups, and its records in the query's order.
 *
 * @type {(question: Question, stories: Story[]) => Promise<unknown>}
 */
async function foundView({ sum, groupBy, filters }, stories) {
  const [, order] = filters.find(([name]) => name === "order") ?? [];
  const records = stories.map((story) => ({ story, key: story.revisions[0].key, value: story.revisions[0].value }));
  const { entries, groups, gaps } = await search(records, { sum, groupBy, order });
  const names = Object.keys(groups[0]?.values ?? {});
  const isNumber = (/** @type {number} */ i) => names[i]?.startsWith("sum(") ?? true;
  const rows = groups.map(({ values, count }) =>
    [...names.map((name) => values[name] ?? "none"), count]
      .map(String)
      .map((cell, i) => (isNumber(i) ? html`<b>${stored(grouped(cell))}</b>` : stored(cell))),
  );
  const currencies = new Set(groups.flatMap(({ mixedCurrencies = {} }) => Object.values(mixedCurrencies).flat()));
  const totals = tableOf("Totals", [...names.map(columnName), "Records"], rows, (i) =>
    i && isNumber(i) ? "number" : "",
  );
  return html`${rows.length > 0 ? html`<h2>Totals</h2>${totals}${limitsOfSums(gaps, [...currencies])}` : nothing}
    <h2>${counted(entries.length, "record")}</h2>
    ${
      entries.length > 0
        ? unchangedOf(
            entries.map(({ story }) => story),
            "Records",
          )
        : html`<p>The server has found no such record.</p>`
    }`;
}

/**
 * Renders the result of an evidence file's `diff`, `log` or `find` query.
 *
 * @type {(evidence: Evidence, question: Question, stories: Story[]) => Promise<unknown>}
 */
export async function answerOf(evidence, question, stories) {
  const { kind, sum } = question;
  if (kind === "find") {
    return foundView(question, stories);
  }
  const summary = summarise(evidence.parts, question);
  const [{ rows }, uncompared] = [summary, new Set(summary.uncompared)];
  const hasMore = rows.length > 0 && kind === "log" && question.filters.length > 0;
  return html`${sum ? await changeSums(summary, sum) : nothing}
    <h2>${kind === "log" ? counted(rows.length, "entry", "entries") : counted(rows.length, "record")}</h2>
    ${summary.sumsOtherChanges ? html`<p class="aside">Each record has all its changes in the period. For only the matching ones, ask for evidence of the activity log.</p>` : nothing}
    ${rows.length > 0 ? rows.map((row) => rowView(row, uncompared.has(row))) : html`<p>The file has no such ${kind === "log" ? "entry" : "change"} in this period.</p>`}
    ${kind === "log" ? html`<p class="aside">The activity log lists no expiries. For those, ask for evidence of the table’s changes.</p>` : nothing}
    ${hasMore ? html`<p class="aside">The file’s data also has any other write of these records in the period.</p>` : nothing}`;
}
