// The Changes page, which shows for one table and period who changed which field of which record, and when.

import { changeTotals, csvButton } from "./change-export.js";
import { ChangeList } from "./change-list.js";
import { changeSearch, emptyView, questionOf, warningsView } from "./change-search.js";
import { netEffect } from "./client/verifier/summary.js";
import { html, nothing } from "./lit/lit-html.js";
import { address, recordAddress } from "./page.js";
import { action, notice, selectField, stored } from "./parts.js";
import { queryOf, searchOf } from "./query.js";
import { byAuthor, holdsOf, principalsOf, tableNamed } from "./revisions.js";
import { Gaps, sampleOf, searchField } from "./search.js";
import { stepView } from "./steps.js";
import { tableHeading } from "./table-heading.js";
import { counted, explained, lengthOf } from "./text.js";

/**
 * @param {string} table
 * @param {import("./change-list.js").ChangeRow} row
 * @param {boolean} readable
 */
function rowView(table, { change: { key, eventCount }, steps, check }, readable) {
  const earlier = eventCount - steps.length;
  return html`<li>
    <div class="row">${check.sign()}<h3><a href=${recordAddress({ table, key })}>${stored(key, 200)}</a></h3></div>
    <ol>
      ${earlier > 0 ? html`<li class="soft">The record’s page has ${counted(earlier, "earlier change")}.</li>` : nothing}
      ${steps.map((step, i) => stepView(step, readable, steps[i - 1]?.kind === "added"))}
    </ol>
  </li>`;
}

/** @type {(page: import("./page.js").Page, author: string) => Promise<unknown>} */
async function authorField(page, author) {
  const known = [...(await principalsOf(page))].sort((one, other) => one[1].localeCompare(other[1]));
  const authors = new Map([["", "anybody"], ...known]);
  // A removed principal's name can be reused, so add the id to names that occur more than once.
  for (const [i, [id, name]] of known.entries()) {
    if (known[i - 1]?.[1] === name || known[i + 1]?.[1] === name) {
      authors.set(id, `${name} (${id})`);
    }
  }
  return page.user.audits && known.length > 0 && authors.has(author)
    ? selectField("By", "author", [...authors], author)
    : searchField("By the user with the id", "author", author);
}

/**
 * Returns the address of the Activity page with this page's search. That page has no key prefix, so it searches for the
 * text anywhere in the key.
 * @param {URLSearchParams} params
 * @param {string} table
 */
function activityAddress(params, table) {
  const { author, prefix } = questionOf(params);
  const kept = [...params].filter(([name]) => !["table", "author", "for", "prefix", "complete"].includes(name));
  const replaced = Object.entries({ table, author, part: prefix }).flatMap(([name, text]) =>
    text ? [[name, text]] : [],
  );
  return address("activity", new URLSearchParams([...replaced, ...kept]));
}

/**
 * Renders the remarks for the sums and for the list if a filter selects single changes. Both then also cover the other
 * changes of the listed records.
 * @param {URLSearchParams} params
 * @param {string} table
 */
function scopeViews(params, table) {
  const { author, kinds, changedField } = questionOf(params);
  if (!(author || kinds || changedField)) {
    return { ofSums: nothing, ofList: nothing };
  }
  const link = html`<a href=${activityAddress(params, table)}>${author ? "Show only what this user did" : "Show only the matching changes"}</a>`;
  return {
    ofSums: notice("info", `These sums are the ${netEffect(!!author)} to the listed records.`),
    // The Activity page lists no expiries.
    ofList: html`<p class="soft">Each record has all its changes in the period. ${params.get("kind") === "expired" ? nothing : link}</p>`,
  };
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { params, user } = page;
  const [table, holds] = await Promise.all([tableNamed(page, params.get("table") ?? "default"), holdsOf(page)]);
  const { name } = table;
  const [prefix, author, endUser] = ["prefix", "author", "for"].map((one) => params.get(one) ?? "");
  const provable = table.proved && isSecureContext && params.get("kind") !== "erased";
  const complete = provable && params.has("complete");
  const gaps = new Gaps();
  const load = async () =>
    (await ChangeList.open(page, { ...questionOf(params), table: name, onGaps: gaps.note }, { complete })).withNotes();
  const [list, sample] = await Promise.all([
    load().catch(explained),
    user.reads(name) ? sampleOf(page, name, prefix) : [],
  ]);
  const steps = typeof list === "string" ? [] : list.rows.flatMap((row) => row.steps);
  const search = changeSearch(
    page,
    "changes",
    [
      await authorField(page, author),
      searchField("On behalf of", "for", endUser),
      searchField("Key begins with", "prefix", prefix),
    ],
    [...steps.flatMap(({ entry = {}, replaced = {} }) => [entry, replaced]), ...sample],
  );
  const top = (/** @type {import("./evidence.js").Selection | null} */ question) =>
    html`${tableHeading(page, table, holds, "Changes", prefix, question)}${search()}`;
  if (typeof list === "string") {
    return () => html`${top(null)}${notice("bad", list)}`;
  }
  const scope = scopeViews(params, name);
  const addUp = () => changeTotals(page, list.all, list.more ? undefined : list.check, scope.ofSums);
  let totals = addUp();
  const showMore = async () => {
    await list.showMore();
    totals = list.more ? totals : addUp();
  };
  let total = 0;
  if (list.more || list.question.changedField) {
    // Count the changes in the background. A failure is ignored, because the list is useful without its total. Unlike a
    // verified list, the count also warns of values that could not be compared.
    page.db.diffTotals({ ...list.question, signal: page.signal }).then(
      ({ added, changed, deleted, expired, erased, warnings = [] }) => {
        list.warn(warnings);
        total = added + changed + deleted + expired + erased;
        page.redraw();
      },
      () => {},
    );
  }
  const proving = html`<a class="button controls" href=${address("changes", new URLSearchParams([...params, ["complete", "yes"]]))}
    title="The browser checks every record with this key prefix. This can be slow for a large table.">Prove that the list is complete</a>`;
  const everyStep = () => html`<p class="title controls">
    <span class="soft">Sums and CSV compare the start of the period with its end, regardless of who made the changes in between.</span>
    ${csvButton(page, list.allSteps, `${name}-steps`, "Download every step")}
  </p>`;
  const who = byAuthor({ author, authorName: list.authorName });
  const whom = endUser ? html` on behalf of ${stored(endUser)}` : nothing;
  const by = author || endUser ? html` with such a change ${who}${whom}` : nothing;
  const { sum } = searchOf(queryOf(params));
  return () => html`${top({ question: "diff", ...questionOf(params), table: name, sum })}${warningsView(list.notes)}${gaps.view("value")}${totals()}
    <section class="card" aria-labelledby="count">
      <div class="title">
        <div class="row"><h2 id="count" aria-live="polite">${lengthOf(list, "record", total)}${by}</h2>${list.check?.mark()}</div>
        <div class="row controls">
          ${provable && !complete ? proving : nothing}${list.rows.length > 0 ? csvButton(page, list.all, `${name}-changes`) : nothing}
        </div>
      </div>
      ${list.rows.length > 0 ? scope.ofList : nothing}
      ${list.more || list.rows.some(({ change }) => change.eventCount > 1) ? everyStep() : nothing}
      ${
        list.rows.length > 0
          ? html`<ul class="changes">${list.rows.map((row) => rowView(name, row, user.reads(name)))}</ul>`
          : emptyView(params, list.notes)
      }
      ${list.more ? html`<p>${action(page, "Show more", showMore)}</p>` : nothing}
    </section>`;
}
