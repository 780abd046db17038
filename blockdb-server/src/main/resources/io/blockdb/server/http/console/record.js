// The page of one record, which shows its current value, and who changed what and when.

import { deletionForm } from "./add-delete.js";
import { formButton } from "./admin.js";
import { startsWith } from "./client/reads.js";
import { correctionForm } from "./correct.js";
import { offerErasure } from "./erase.js";
import { evidenceButton } from "./evidence.js";
import { leavesIn } from "./fields.js";
import { breaksOf, History } from "./history.js";
import { html, nothing } from "./lit/lit-html.js";
import { address, keyIn } from "./page.js";
import { action, download, heading, icon, notice, stored, time } from "./parts.js";
import { byAuthor, holdsOf, tableNamed } from "./revisions.js";
import { counted, dayOf, digits, textOf } from "./text.js";
import { differencesView, fieldsView } from "./values.js";

/**
 * @typedef {import("./history.js").Change} Change
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {{at: number, sign: import("./parts.js").Icon, title: unknown, check?: import("./marks.js").Check,
 *   body?: unknown}} TimelineEvent
 */

const WITHHELD = "The server withholds this value, and does not prove that it was erased.";

/** @type {(revision: Revision, micros: number) => boolean} */
const hasExpired = ({ expiresAt }, micros) => expiresAt !== undefined && expiresAt <= micros;

/** @type {(verb: string, revision: Revision) => unknown} */
const doneBy = (verb, revision) => html`${verb} ${byAuthor(revision)}`;

/**
 * @param {Page} page
 * @param {Change} change
 */
function links({ user }, { revision: { sequence, ledger, height, value }, batch }) {
  const others = (batch?.count ?? 1) - 1;
  const together = batch?.tx_id
    ? "Part of a transaction"
    : others > 0
      ? `Written with ${counted(others, "other record")}`
      : undefined;
  const block = `Block ${digits(height ?? 0)}`;
  const save = () => value && download(`value-${sequence}`, [value]);
  return html`<p class="links">
    ${together ? html`<a href=${address("transaction", { ledger, sequence })}>${together}</a>` : nothing}
    ${user.audits ? html`<a href=${address("ledger", { block: height, ledger })}>${block}</a>` : html`<span>${block}</span>`}
    ${value ? html`<button type="button" class="link" @click=${save}>Save the value</button>` : nothing}
  </p>`;
}

/**
 * Returns the timeline events of one revision: its write, and its expiry and erasure if they have happened.
 * @param {Page} page
 * @param {Change} change
 * @param {Revision | undefined} before the previous revision, if any
 * @param {number} until the time of the next revision, or now for the latest, in microseconds since the Unix epoch
 * @param {string} first the verb to show if there is no previous revision
 * @returns {TimelineEvent[]}
 */
function eventsOf(page, change, before, until, first) {
  const { revision, check, erasure } = change;
  const { value, deleted, withheld, expiresAt, timestamp: at = 0 } = revision;
  const fresh = !before || before.deleted || hasExpired(before, at);
  const verb = deleted ? "Deleted" : !before ? first : fresh ? "Created again" : "Changed";
  let content;
  if (value) {
    content = !fresh && before.value ? differencesView(before.value, value) : fieldsView(value);
  } else if (!deleted && (value === null || erasure)) {
    content = html`<p class="soft">${withheld ? WITHHELD : "This value was erased."}</p>`;
  }
  const expiry = expiresAt === undefined ? nothing : html`<p class="soft">Valid until ${time(expiresAt)}.</p>`;
  const body = html`${content}${expiry}${links(page, change)}`;
  /** @type {TimelineEvent[]} */
  const all = [{ at, sign: deleted ? "cross" : fresh ? "plus" : "pen", title: doneBy(verb, revision), check, body }];
  if (expiresAt !== undefined && hasExpired(revision, until)) {
    all.push({ at: expiresAt, sign: "clock", title: "Expired" });
  }
  if (erasure) {
    const reason = leavesIn(erasure.revision.value, "reason")[0]?.text;
    all.push({
      at: erasure.revision.timestamp ?? at,
      sign: "dash",
      title: doneBy("Erased", erasure.revision),
      check: erasure.check,
      body: html`<p>${erasure.revision.value ? html`Reason: ${reason ? stored(reason, 2000) : "none was given"}` : "Auditors see the reason."}</p>
        <p class="soft">The value of ${time(at)} was removed from the database.</p>`,
    });
  }
  return all;
}

/**
 * @param {Page} page
 * @param {History} history
 * @param {string} first
 */
function timeline(page, { changes, more }, first) {
  const now = more ? 0 : Date.now() * 1000;
  const events = changes.flatMap((change, i) =>
    eventsOf(page, change, changes[i - 1]?.revision, changes[i + 1]?.revision.timestamp ?? now, first),
  );
  return html`<ol class="timeline">
    ${events
      .sort((one, other) => one.at - other.at)
      .map(
        ({ at, sign, title, check, body }) => html`<li>
          <span class="dot">${icon(sign)}</span>
          <div class="event">
            <div class="title"><h3>${title}</h3><span class="row soft">${time(at)}${check?.sign()}</span></div>
            ${body}
          </div>
        </li>`,
      )}
  </ol>`;
}

/**
 * Renders the "Now" card, with the record's current value or the reason why it has none.
 * @param {History} history
 */
function present({ changes, more, present: read, check }) {
  /** @type {Change | undefined} */
  const newest = more ? read : changes.at(-1);
  const { value, deleted, withheld } = newest?.revision ?? {};
  const gone = (/** @type {string} */ text) => html`<p class="soft">${text}</p>`;
  let content;
  if (!newest) {
    content = gone("The later entries show what has become of this record.");
  } else if (deleted || hasExpired(newest.revision, Date.now() * 1000)) {
    content = gone(`This record ${deleted ? "was deleted" : "has expired"}. Its history stays.`);
  } else if (value === undefined && !newest.erasure) {
    content = gone("Your role does not include values. Ask the administrator for the reader role.");
  } else {
    content = value
      ? fieldsView(value)
      : gone(withheld ? WITHHELD : "The value was erased. The ledger keeps who wrote it and when.");
  }
  return html`<section class="card" aria-labelledby="now">
    <div class="title"><h2 id="now">Now</h2>${(more ? read?.check : check)?.sign()}</div>
    ${content}
  </section>`;
}

/**
 * Renders the buttons that correct the record, delete it and erase its values, where the user's permissions and the
 * table's settings allow.
 * @param {Page} page
 * @param {import("./revisions.js").Table} table
 * @param {History} history
 * @param {boolean} held whether a legal hold covers the record
 */
function editButtons(page, table, history, held) {
  const { changes, more } = history;
  const newest = (more ? history.present : changes.at(-1))?.revision;
  const exists = newest && !newest.deleted && !hasExpired(newest, Date.now() * 1000);
  const text = exists && newest.value ? textOf(newest.value) : undefined;
  const { name, policy } = table;
  const edits = policy === "versioned" && !name.startsWith("_") && page.user.writes(name) && page.user.reads(name);
  const erases =
    table.erasable && page.user.isAdmin && !held && (more || changes.some(({ revision }) => revision.value));
  return html`${edits && exists && text !== undefined ? formButton(page, correctionForm(page, newest, text)) : nothing}
    ${edits && exists ? formButton(page, deletionForm(page, table, newest)) : nothing}
    ${erases ? action(page, "Erase a value", () => offerErasure(page, table, history)) : nothing}`;
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { params, user } = page;
  const key = keyIn(params);
  const [table, holds] = await Promise.all([tableNamed(page, params.get("table") ?? "default"), holdsOf(page)]);
  const { name } = table;
  /** @type {[string, string][]} */
  const above = [
    ["Tables", address("tables")],
    [name, address("table", { table: name })],
  ];
  if (!isSecureContext && !user.reads(name)) {
    const changes = address("changes", { table: name, prefix: textOf(key) });
    const text = html`This history needs the reader role, or HTTPS. <a href=${changes}>See who has changed the record</a>`;
    return () => html`${heading(stored(key), { above })}${notice("info", text)}`;
  }
  const history = await History.open(page, table, key, (name.startsWith("_") && params.get("ledger")) || undefined);
  const warnings = (await breaksOf(page, name)).map((warning) => notice("warn", stored(warning, 2000)));
  if (history.changes.length === 0) {
    const similar = address("table", { table: name, prefix: textOf(key) });
    return () => html`${heading(stored(key), { above, below: table.proved ? history.check?.mark() : undefined })}
      ${warnings}
      ${notice("info", html`There is no record with this key. <a href=${similar}>Look for keys that begin like this</a>`)}`;
  }
  const whole = user.reads(name) || table.proved;
  const holding = holds.filter((hold) => hold.table === name && startsWith(key, hold.prefix));
  const actions = () => [
    editButtons(page, table, history, holding.length > 0),
    evidenceButton(page, { table: name, key }),
  ];
  return () => html`${heading(stored(key), { above, actions: whole ? actions() : undefined })}
    ${warnings}
    ${holding.map((hold) =>
      notice(
        "info",
        html`<strong>Legal hold ${hold.name}</strong>, since ${dayOf(hold.timestamp)}: ${stored(hold.reason, 2000)}. Nobody
          can erase this record meanwhile.`,
        "lock",
      ),
    )}
    <div class="record">
      ${present(history)}
      <section class="card" aria-labelledby="history">
        <div class="title"><h2 id="history">${whole ? "History" : "Newest change"}</h2>${history.check?.mark()}</div>
        ${timeline(page, history, whole ? "Created" : "Written")}
        ${history.more ? html`<p>${action(page, "Show later entries", () => history.showMore())}</p>` : nothing}
      </section>
    </div>`;
}
