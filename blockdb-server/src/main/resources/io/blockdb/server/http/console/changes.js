// What has happened to the records of a table in a period: who changed which field, and when.

import { ChangeList } from "./change-list.js";
import { keyed } from "./lit/directives/keyed.js";
import { html, nothing } from "./lit/lit-html.js";
import { address, recordAddress } from "./page.js";
import { action, notice, selectField, stored, submitted, time } from "./parts.js";
import { byAuthor, holdsOf, principalsOf, tableNamed } from "./revisions.js";
import { tableHeading } from "./table-heading.js";
import { capital, counted, explained, lengthOf } from "./text.js";
import { differencesView, fieldsView } from "./values.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {Record<string, string | undefined>} Asked the parameters of the address
 */

const PARAMETERS = ["prefix", "from", "to", "author", "for", "kind"];

/** @type {Map<string, {words: string, kinds?: import("./client/index.js").ChangeKind[]}>} */
const KINDS = new Map([
  ["", { words: "all but new records", kinds: ["changed", "deleted", "expired", "erased"] }],
  ["changed", { words: "corrections", kinds: ["changed"] }],
  ["deleted", { words: "deletions", kinds: ["deleted"] }],
  ["expired", { words: "expiries", kinds: ["expired"] }],
  ["erased", { words: "erasures", kinds: ["erased"] }],
  ["added", { words: "new records", kinds: ["added"] }],
  ["all", { words: "everything" }],
]);

const TONES = { added: "", changed: "warn", deleted: "bad", expired: "", erased: "bad" };

/**
 * @param {import("./change-list.js").Step} step
 * @param {boolean} repeats whether the step before it shows the whole value
 */
function valuesOf({ kind, entry, replaced }, repeats) {
  const soft = (/** @type {string} */ text) => html`<p class="soft">${text}</p>`;
  /** @type {(one: typeof entry, which: string) => unknown} */
  const whole = (one, which) =>
    one?.value
      ? html`<div class="inline">${fieldsView(one.value)}</div>`
      : soft(`${which} ${!one ? "is on the record’s page" : one.state === "withheld" ? "is withheld" : "was erased"}.`);
  if (kind === "changed") {
    return replaced?.value && entry?.value
      ? differencesView(replaced.value, entry.value)
      : [replaced?.value ? nothing : whole(replaced, "The old value"), whole(entry, "The new value")];
  }
  if (kind === "added") {
    return whole(entry, "The value");
  }
  return kind === "erased" || repeats ? nothing : whole(replaced, "The last value");
}

/**
 * A write that sets an expiry removes the record later, even if it changes no field.
 *
 * @param {import("./change-list.js").Step} step
 */
function expiryOf({ kind, entry, replaced }) {
  if (!entry || (kind !== "added" && kind !== "changed")) {
    return nothing;
  }
  if (entry.expiresAt) {
    return html`<p>Valid until ${time(entry.expiresAt)}</p>`;
  }
  return kind === "changed" && replaced?.expiresAt ? html`<p>It no longer expires.</p>` : nothing;
}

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
      ${steps.map(
        (step, i) => html`<li>
          <p><span class="tag ${TONES[step.kind]}">${capital(step.kind)}</span> ${byAuthor(step)} ${time(step.timestamp)}</p>
          <div>${readable ? valuesOf(step, steps[i - 1]?.kind === "added") : nothing}${expiryOf(step)}</div>
        </li>`,
      )}
    </ol>
  </li>`;
}

/**
 * @param {Page} page
 * @param {string} table
 * @param {Asked} asked
 */
async function searchForm(page, table, { prefix = "", from = "", to = "", author = "", for: endUser = "", kind = "" }) {
  const submit = submitted((field) =>
    page.go(address("changes", { table, ...Object.fromEntries(PARAMETERS.map((name) => [name, field(name)])) })),
  );
  const today = new Date().toISOString().slice(0, 10);
  /** @type {(label: string, name: string, value: string) => unknown} An address may also name a time or a block. */
  const day = (label, name, value) =>
    html`<label>${label} <input name=${name} type=${/^(\d{4}-\d\d-\d\d)?$/.test(value) ? "date" : "text"} value=${value} max=${today} /></label>`;
  const known = [...(await principalsOf(page))].sort((one, other) => one[1].localeCompare(other[1]));
  const authors = new Map([["", "anybody"], ...known]);
  // The name of a removed principal can be used again.
  for (const [i, [id, name]] of known.entries()) {
    if (known[i - 1]?.[1] === name || known[i + 1]?.[1] === name) {
      authors.set(id, `${name} (${id})`);
    }
  }
  // With a key, Back also brings the earlier input back.
  return keyed(
    location.hash,
    html`<form class="card" role="search" autocomplete="off" @submit=${submit}><div class="fields">
      ${day("After the end of", "from", from)} ${day("Until the end of", "to", to)}
      ${selectField(
        "Show",
        "kind",
        [...KINDS].map(([name, { words }]) => [name, words]),
        kind,
      )}
      ${
        page.user.audits && known.length > 0 && authors.has(author)
          ? selectField("By", "author", [...authors], author)
          : html`<label>By the user with the id <input name="author" value=${author} spellcheck="false" /></label>`
      }
      <label>On behalf of <input name="for" type="search" value=${endUser} autocapitalize="none" spellcheck="false" /></label>
      <label>Key begins with <input name="prefix" type="search" value=${prefix} autocapitalize="none" spellcheck="false" /></label>
      <button>Search</button>
    </div></form>`,
  );
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { params, user } = page;
  const [table, holds] = await Promise.all([tableNamed(page, params.get("table") ?? "default"), holdsOf(page)]);
  const { name } = table;
  /** @type {Asked} */
  const asked = Object.fromEntries(PARAMETERS.map((one) => [one, params.get(one) || undefined]));
  const { prefix, from, to, kind = "" } = asked;
  const author = asked.for ? `${asked.author ?? ""}/${asked.for}` : asked.author;
  if (!KINDS.has(kind)) {
    throw new Error(`the address names an unknown kind of change, “${kind}”: remove it`);
  }
  const form = await searchForm(page, name, asked);
  const top = () => html`${tableHeading(page, table, holds, "Changes", prefix)}${form}`;
  const provable = table.proved && isSecureContext && kind !== "erased";
  const complete = provable && params.has("complete");
  const question = { table: name, prefix, from, to, author, kinds: KINDS.get(kind)?.kinds };
  const list = await ChangeList.open(page, question, { complete }).catch(explained);
  if (typeof list === "string") {
    return () => html`${top()}${notice("bad", list)}`;
  }
  let total = 0;
  if (list.more) {
    // The list is of use without its length.
    page.db.diffTotals({ ...question, signal: page.signal }).then(
      ({ added, changed, deleted, expired, erased }) => {
        total = added + changed + deleted + expired + erased;
        page.redraw();
      },
      () => {},
    );
  }
  const proving = html`<a class="button controls" href=${address("changes", { table: name, ...asked, complete: "yes" })}
    title="The browser checks every record with this beginning of the key. In a large table that takes long.">Prove that the list is complete</a>`;
  const who = asked.author && byAuthor({ author: asked.author, authorName: list.authorName });
  const whom = asked.for ? html` on behalf of ${stored(asked.for)}` : nothing;
  const by = author ? html` with such a change ${who || nothing}${whom}` : nothing;
  return () => html`${top()}
    <section class="card" aria-labelledby="count">
      <div class="title">
        <div class="row"><h2 id="count" aria-live="polite">${lengthOf(list, "record", total)}${by}</h2>${list.check?.mark()}</div>
        ${provable && !complete ? proving : nothing}
      </div>
      ${
        list.rows.length > 0
          ? html`<ul class="changes">${list.rows.map((row) => rowView(name, row, user.reads(name)))}</ul>`
          : html`<p class="empty">No such change was found in this period.</p>`
      }
      ${list.more ? html`<p>${action(page, "Show more", () => list.showMore())}</p>` : nothing}
    </section>`;
}
