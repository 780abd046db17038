// The form that erases values of a record, and the report on where copies of those values may remain.

import { change, openForm, sentence } from "./admin.js";
import { toBase64 } from "./client/codec.js";
import { isMissingRoute } from "./client/errors.js";
import { html } from "./lit/lit-html.js";
import { notice, selectField, stored, time } from "./parts.js";
import { inTurn } from "./proofs.js";
import { inWords } from "./revisions.js";
import { counted, explained, timeOf } from "./text.js";
import { fieldsView } from "./values.js";

/**
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {{backups: string[], quarantined_copies: string[], backup_pending?: boolean, warnings?: string[],
 *   member_backups?: {id: string, backups: string[], incomplete: boolean}[],
 *   members?: {id: string, reachable: boolean, overwritten: boolean, log_purged: boolean}[]}} Erased
 * @typedef {Partial<Erased> & {erased: number, remaining: number}} ErasedRevisions
 * @typedef {{revision: Revision, erased?: Erased, error?: unknown}} Outcome
 */

const UNSEEN = "BlockDB cannot erase from exports, evidence files, disk snapshots, or older backups.";

/**
 * The number of revisions to load for the form. For a longer history, the form lists only the oldest values
 * individually.
 */
const LISTED_MAX = 100;

/**
 * The labels of the choices that erase several values with a single request, by the request's `revisions` parameter.
 * @type {Record<string, string>}
 */
const SCOPES = { all: "all values", older: "all values but the newest" };

/**
 * Returns whether a revision is still within the retention period `keep`, with years rounded up to whole days as on the
 * server. This is an estimate, because the server decides by its own clock.
 * @type {(revision: Revision, keep?: string) => boolean}
 */
function isRetained({ timestamp = 0 }, keep = "") {
  const count = Number.parseInt(keep, 10);
  const seconds = { y: Math.ceil(count * 365.25) * 86_400, d: count * 86_400, h: count * 3600, s: count }[
    keep.slice(-1)
  ];
  return seconds !== undefined && timestamp + seconds * 1e6 > Date.now() * 1000;
}

/**
 * Returns warnings about the snapshot backups that may still contain an erased value.
 * @param {Partial<Erased>} erased
 */
const backupsOf = ({ backups = [], member_backups: members = [] }) => [
  ...backups.map((backup) => {
    const ids = members.filter((member) => member.backups.includes(backup)).map(({ id }) => id);
    const where = ids.length > 0 ? ` on ${ids.join(", ")}` : "";
    return `The backup ${backup}${where} may still have the value. Replace that backup.`;
  }),
  ...members
    .filter(({ incomplete }) => incomplete)
    .map(({ id }) => `The member ${id} has not listed its backups, and may have more. Start or upgrade it.`),
];

/**
 * Returns warnings about every location that may still contain an erased value: members, backups and quarantined files.
 * @param {Partial<Erased>} erased
 */
const remainsOf = ({ quarantined_copies: copies = [], backup_pending: pending, members = [], ...rest }) => [
  ...(rest.warnings ?? []).map(sentence),
  ...members
    .filter((member) => !(member.overwritten && member.log_purged))
    .map(({ id, reachable }) =>
      reachable
        ? `The member ${id} is still erasing the value.`
        : `The member ${id} is unreachable. It keeps the value until it reconnects.`,
    ),
  ...(pending ? ["The continuous backup may still have the value. The server is still removing it."] : []),
  ...backupsOf(rest),
  ...copies.map((copy) => `A repair has left the file ${copy}, which may still have the value.`),
];

/** @param {number} left */
const stillHas = (left) =>
  left > 0 ? [`The record still has ${counted(left, "value")}, which may have the same data.`] : [];

/**
 * Rereads a record's history, because it may have been written meanwhile, and returns a warning if it still has values.
 * @type {(page: import("./page.js").Page, record: Revision) => Promise<string[]>}
 */
async function remainsInRecord({ db }, { table, key }) {
  let left = 0;
  for await (const { value } of db.history(key, { table })) {
    left += value ? 1 : 0;
  }
  return stillHas(left);
}

/** @param {string[]} remains */
const remainsView = (remains) => html`${remains.map((one) => notice("warn", stored(one, 2000)))}
  <p>${remains.length === 0 ? "No remaining copies are known." : ""} ${UNSEEN}</p>`;

/** @type {(outcomes: Outcome[], inRecord: string[]) => unknown} */
function reportOf(outcomes, inRecord) {
  const done = outcomes.flatMap(({ erased }) => erased ?? []);
  const remains = [...inRecord, ...new Set(done.flatMap(remainsOf))];
  const failed = outcomes.filter(({ erased }) => !erased);
  return html`<p>This server has erased ${done.length} of ${counted(outcomes.length, "value")}.</p>
    ${failed.map(({ revision, error }) => notice("bad", html`The value of ${time(revision.timestamp ?? 0)}: ${explained(error)}`))}
    ${remainsView(remains)}`;
}

/** @type {(page: import("./page.js").Page, record: Revision, revisions: string, reason: string) => Promise<unknown>} */
async function eraseRevisions(page, { table, key }, revisions, reason) {
  const body = { table, key: toBase64(key), encoding: "base64", revisions, reason };
  const done = /** @type {ErasedRevisions} */ (
    await change(page, "erase/revisions", { body }).catch((error) => {
      throw isMissingRoute(error) ? new Error("A member runs an older release. Erase the values one by one.") : error;
    })
  );
  return html`<p>This server has erased ${counted(done.erased, "value")}.</p>
    ${remainsView([...stillHas(done.remaining), ...remainsOf(done)])}`;
}

/**
 * Opens the dialog in which an admin chooses values of a record, and erases them.
 * @param {import("./page.js").Page} page
 * @param {import("./revisions.js").Table} table
 * @param {import("./history.js").History} history
 */
export async function offerErasure(page, { keep }, history) {
  // With a retention period, the whole history is needed to determine which values are old enough to erase.
  while (history.more && (keep || history.changes.length < LISTED_MAX)) {
    await history.showMore();
  }
  const revisions = history.changes.map(({ revision }) => revision).toReversed();
  const all = revisions.filter(({ value, withheld }) => value || withheld);
  const values = all.filter((one) => !isRetained(one, keep));
  const rule =
    keep &&
    notice("info", `This table keeps each value for ${inWords(keep)}. More recent values cannot be erased.`, "lock");
  if (values.length === 0 && !history.more) {
    return page.dialog("This record has no value to erase", rule);
  }
  const options = values.map((one) => [String(one.sequence), `${timeOf(one.timestamp ?? 0)} (entry ${one.sequence})`]);
  if (history.more) {
    options.unshift(...Object.entries(SCOPES));
  } else if (values.length > 1) {
    const older = all.slice(all[0] === revisions[0] ? 1 : 0).every((one) => values.includes(one));
    options.unshift(["", `all ${values.length} erasable values`], ...(older ? [["older", SCOPES.older]] : []));
  }
  const chosen = (/** @type {string} */ which) => values.filter(({ sequence }) => !which || which === String(sequence));
  /** @type {(revision: Revision, reason: string) => Promise<Outcome>} */
  const erase = (revision, reason) => {
    const { table, key, sequence } = revision;
    const body = { table, key: toBase64(key), encoding: "base64", sequence_number: sequence, reason };
    return inTurn(() => change(page, "erase", { body })).then(
      (erased) => ({ revision, erased: /** @type {Erased} */ (erased) }),
      (error) => ({ revision, error }),
    );
  };
  /** @type {unknown} */
  let report;
  openForm(page, {
    title: "Erase a value",
    verb: "Erase permanently",
    next: "Review",
    content: html`${rule}
      ${selectField("Value", "which", options)}
      <label>Reason <input name="reason" required pattern=".*\\S.*" /></label>
      <p class="soft">The reason can never be erased, and readers can confirm a guess of its text. Enter a ticket number rather than sensitive details.</p>`,
    warnings(field) {
      const stays = html`The key, the authors, the times and your reason “${stored(field("reason"))}” stay in the ledger.
        ${UNSEEN} A member that is down has the value until it returns.`;
      const scope = SCOPES[field("which")];
      if (scope) {
        return [`This erases ${scope}, as the record is when you confirm. Nobody can undo that.`, stays];
      }
      const [{ value, timestamp = 0 }, ...older] = chosen(field("which"));
      const left = all.length - older.length - 1;
      return [
        html`<p>This erases the value of ${time(timestamp)}${older.length > 0 ? `, and ${counted(older.length, "older one")}` : ""}.
          Nobody can undo that.</p>${value && fieldsView(value)}`,
        left > 0 && `The record keeps ${counted(left, "other value")}, which may have the same data.`,
        stays,
      ];
    },
    async send(field) {
      if (SCOPES[field("which")]) {
        report = await eraseRevisions(page, revisions[0], field("which"), field("reason"));
        return;
      }
      const outcomes = await Promise.all(chosen(field("which")).map((one) => erase(one, field("reason"))));
      if (!outcomes.some(({ erased }) => erased)) {
        throw outcomes[0].error;
      }
      const unknown = () => ["The record could not be read again. Check whether it has other values."];
      report = reportOf(outcomes, await remainsInRecord(page, values[0]).catch(unknown));
    },
    done: () => page.dialog("Where the value may still be", report),
  });
}
