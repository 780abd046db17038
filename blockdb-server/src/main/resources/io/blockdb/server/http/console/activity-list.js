// Loads the audit trail of all tables, newest entry first. The server selects the entries, and the browser verifies
// each one by its receipt.

import { fetchAllChanges, fetchChanges } from "./change-export.js";
import { withWarnings } from "./change-search.js";
import { RefusedError } from "./client/index.js";
import { Check, Mismatch, worstOf } from "./marks.js";
import { proveListed } from "./proofs.js";
import { Gaps } from "./search.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./change-export.js").Change & {ledger: string}} Change
 * @typedef {{change: Change, step: import("./change-list.js").Step, check: Check}} ActivityRow
 */

const SHOWN_AT_ONCE = 25;
const WITHOUT_RULES =
  "Administrative changes were not searched, because a member cannot list them now. It may need an upgrade.";

/**
 * Returns the value, expiry time and state that a row shows for a checked entry.
 * @param {import("./proofs.js").Checked} checked
 */
const shownOf = ({ revision: { value = null, withheld, expiresAt } }) => ({
  value,
  expiresAt,
  state: withheld ? "withheld" : undefined,
});

/**
 * Builds a row of the audit trail from a change that the server listed. The row takes its values, author and time from
 * receipts, and its check fails if those contradict the listing.
 * @param {Page} page
 * @param {Change} change
 * @param {boolean} showsValue
 * @returns {Promise<ActivityRow>}
 */
export async function activityRow(page, change, showsValue) {
  const { table, key, ledger, before, after } = change;
  const [event] = change.events;
  const { kind } = event;
  /** @type {(sequence: number, entry: typeof before) => ReturnType<typeof proveListed>} */
  const prove = (sequence, entry) => {
    const listed = { ...entry, ...event, table, key, ledger, sequence, withheld: entry?.state === "withheld" };
    return proveListed(page, { ...listed, deleted: kind === "deleted" }, { showsValue });
  };
  const [written, replaced] = await Promise.all([
    prove(event.sequence, after),
    showsValue && before && kind !== "erased" ? prove(before.sequence, before) : undefined,
  ]);
  const own = kind === "erased" ? written.erasure : written;
  const check = new Check(page, async () => {
    const worst = worstOf(await Promise.all([own, written, replaced].flatMap((one) => one?.check.done ?? [])));
    if (written.revision.deleted !== (kind === "deleted") || (replaced?.revision.sequence ?? -1) >= event.sequence) {
      throw new Mismatch(`the receipt of entry ${event.sequence} does not match the change that the server listed`);
    }
    if (!own && !worst.problem) {
      return {
        state: "unchecked",
        label: "Asserted by the server",
        problem: "The server does not prove this erasure.",
      };
    }
    if (change.description && !worst.problem) {
      const open = ["The description of this entry, which the server generated."];
      return { ...worst, state: "partly", label: "Author and time verified", open };
    }
    return { ...worst, open: [...(worst.open ?? []), "Which entry of the record came just before this one."] };
  });
  const { author, authorName, timestamp = 0 } = own?.revision ?? event;
  const values = { entry: shownOf(written), replaced: replaced && shownOf(replaced) };
  return { change, check, step: { ...event, author, authorName, timestamp, ...values } };
}

/** The incrementally loaded result of a search in the audit trail. */
export class ActivityList {
  /** @type {ActivityRow[]} */
  rows = [];
  more = true;
  /** The number of the period's entries that the server has examined so far. `remaining` counts the others. */
  examined = 0;
  remaining = 0;
  /** The number of bookkeeping entries (the stored positions of connectors and relays) that the server has omitted. */
  hidden = 0;
  gaps = new Gaps();
  /** @type {import("./change-search.js").Notes} */
  notes = { searched: "", warnings: [] };
  #withoutRules = false;
  #page;
  #question;
  #wanted;

  /**
   * @param {Page} page
   * @param {import("./change-export.js").Question} question
   */
  constructor(page, question) {
    this.#page = page;
    this.#question = { ...question, onGaps: this.gaps.note };
    this.#wanted = page.lengths.get("activity") ?? SHOWN_AT_ONCE;
  }

  /** Whether the search should continue: it has fewer rows than wanted, and has not reached its end. */
  get isShort() {
    return this.more && this.rows.length < this.#wanted;
  }

  /**
   * Fetches the next page. If a search that includes administrative changes fails with 503 on its first page, retries
   * without them: during a rolling upgrade, older members can search only records.
   * @param {number} pageSize
   */
  async #fetch(pageSize) {
    const ask = () => fetchChanges(this.#page, "activity", { ...this.#question, pageSize });
    return ask().catch((error) => {
      const { scope, cursor } = this.#question;
      if (scope !== "all" || cursor || !(error instanceof RefusedError && error.status === 503)) {
        throw error;
      }
      this.#question.scope = undefined;
      this.#withoutRules = true;
      return ask();
    });
  }

  /**
   * Sends one request, and appends the resulting rows. The server limits its work per request, so there may be none.
   */
  async advance() {
    const page = this.#page;
    this.#wanted += this.isShort ? 0 : SHOWN_AT_ONCE;
    page.lengths.set("activity", this.#wanted);
    const pageSize = Math.min(this.#wanted - this.rows.length, 1000);
    const { changes, answer, notes, cursor } = await this.#fetch(pageSize);
    this.notes = withWarnings(notes, [...this.notes.warnings, ...(this.#withoutRules ? [WITHOUT_RULES] : [])]);
    this.rows.push(
      ...(await Promise.all(
        changes.map((one) => activityRow(page, one, !one.description && page.user.reads(one.table))),
      )),
    );
    this.#question = { ...this.#question, cursor };
    this.more = cursor !== undefined;
    this.examined += answer.count("examined");
    this.remaining = answer.count("remaining");
    this.hidden += answer.countIfAny("hidden") ?? 0;
  }

  /** Returns all changes that match the search, loaded or not, as the server lists them and without proofs. */
  all = () => {
    const begun = { changes: this.rows.map(({ change }) => change), cursor: this.#question.cursor };
    return fetchAllChanges(this.#page, "activity", this.#question, begun, (warnings) => {
      this.notes = withWarnings(this.notes, warnings);
      this.#page.redraw();
    });
  };
}
