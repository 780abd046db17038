// Loads the changes of one table between two points in time, page by page, together with their proof status.

import { fetchAllChanges, fetchChanges } from "./change-export.js";
import { withWarnings } from "./change-search.js";
import { toBase64 } from "./client/codec.js";
import { Verdict } from "./client/index.js";
import { parseAuthor } from "./client/verifier/author.js";
import { checkedOf, checkList, completenessOf, notChecked, Pager, provedName, withProofs } from "./proofs.js";
import { principalsOf } from "./revisions.js";

/**
 * @typedef {import("./change-export.js").Question & {table: string}} Question
 * @typedef {import("./client/index.js").RecordChange} RecordChange
 * @typedef {import("./marks.js").Check} Check
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./proofs.js").Source} Source
 * @typedef {{value: Uint8Array | null, state?: string, expiresAt?: number}} Value
 * @typedef {Omit<RecordChange["events"][number], "entry"> & {entry?: Value, replaced?: Value}} Step one event of a
 *     record, with the value that it wrote and the value that it replaced, where known
 * @typedef {{change: RecordChange, steps: Step[], check: Check}} ChangeRow
 */

const SHOWN_AT_ONCE = 25;

/**
 * Returns a record's events, each with the value that it wrote and the value that it replaced. An unverified response
 * contains only three values (`before`, `previous` and `after`), so the others are undefined.
 * @param {RecordChange} change
 */
function stepsOf({ before, previous, after, events, eventCount }) {
  let current = eventCount === events.length ? before : undefined;
  return events.map((event) => {
    const entry = event.entry ?? [before, previous, after].find((one) => one?.sequence === event.sequence);
    const step = { ...event, entry, replaced: current };
    current = event.kind === "added" || event.kind === "changed" ? entry : current;
    return step;
  });
}

export class ChangeList {
  /** @type {ChangeRow[]} */
  rows = [];
  more = false;
  /** @type {Check | undefined} */
  check;
  /**
   * The name of the author by whom the query filters. It is verified whenever the rows are.
   * @type {string | undefined}
   */
  authorName;
  /** @type {import("./change-search.js").Notes} */
  notes = { searched: "", warnings: [] };
  #page;
  #source;
  #pager;
  #verdict = new Verdict();

  /**
   * @param {Page} page
   * @param {Source} source
   * @param {Question} question
   * @param {(verdict?: Verdict) => AsyncIterator<RecordChange, void>} changes
   */
  constructor(page, source, question, changes) {
    this.question = question;
    this.#page = page;
    this.#source = source;
    this.#pager = new Pager(changes(source.states && this.#verdict));
  }

  /**
   * Creates a list, and loads its first rows.
   * @param {Page} page
   * @param {Question} question
   * @param {{complete?: boolean, keeps?: (change: RecordChange) => boolean}} options `complete` requests a completeness
   *     proof, which reads every record in the key range. `keeps` filters the changes in the browser
   */
  static open(page, question, { complete, keeps = () => true }) {
    return withProofs(page, async (source) => {
      const db = (complete && source.states) || source.db;
      const pageSize = complete ? undefined : SHOWN_AT_ONCE + 1;
      const list = new ChangeList(page, source, question, async function* (verdict) {
        const changes = db.diff({ ...question, pageSize, verdict, signal: page.signal });
        for await (const change of changes) {
          list.warn([...changes.warnings, ...changes.breaks]);
          if (keeps(change)) {
            yield change;
          }
        }
        list.warn([...changes.warnings, ...changes.breaks]);
      });
      await list.showMore(page.lengths.get("changes"));
      list.authorName = await list.#nameOf(question.author ?? "");
      return list;
    });
  }

  /**
   * Adds the warnings of a result page to the list's notes, without duplicates.
   * @param {string[]} warnings
   */
  warn(warnings) {
    this.notes = withWarnings(this.notes, warnings);
  }

  /**
   * Fetches the server's description of what it searched, which a verified diff lacks, and returns this list. The
   * description is needed only if the list is empty or filtered by author.
   */
  async withNotes() {
    if (this.rows.length === 0 || this.question.author) {
      const { notes } = await fetchChanges(this.#page, "diff", { ...this.question, onGaps: undefined, pageSize: 1 });
      this.notes = withWarnings(notes, this.notes.warnings);
    }
    return this;
  }

  /** Returns all changes of the list. Unless all are already loaded and verified, they are fetched without proofs. */
  all = async () =>
    this.more || this.#source.problem !== undefined
      ? fetchAllChanges(this.#page, "diff", this.question)
      : this.rows.map(({ change, steps }) => ({
          ...change,
          table: this.question.table,
          events: change.events.map((event, i) => ({ ...event, authorName: steps[i].authorName })),
        }));

  /**
   * Returns every entry that was written to the listed records during the period, as the server lists it and without
   * proofs.
   */
  allSteps = async () => {
    const { table, from, to } = this.question;
    const keys = new Set((await this.all()).map(({ key }) => toBase64(key)));
    return (await fetchAllChanges(this.#page, "activity", { table, from, to })).filter(({ key }) =>
      keys.has(toBase64(key)),
    );
  };

  /**
   * Returns the name of an author's principal, verified if proofs are available. Returns undefined if the user may not
   * see it.
   * @param {string} author
   */
  async #nameOf(author) {
    const id = parseAuthor(author).principal;
    return this.#source.states ? provedName(this.#page, this.#source.db, id) : (await principalsOf(this.#page)).get(id);
  }

  /**
   * @param {RecordChange} change
   * @returns {Promise<ChangeRow>}
   */
  async #rowOf(change) {
    const [page, source] = [this.#page, this.#source];
    const steps = await Promise.all(
      stepsOf(change).map(async (step) => ({ ...step, authorName: await this.#nameOf(step.author) })),
    );
    if (source.problem !== undefined) {
      return { change, steps, check: notChecked(page, source.problem) };
    }
    const entries = new Set([change.before, ...steps.map(({ entry }) => entry)].flatMap((entry) => entry ?? []));
    const checks = await Promise.all([...entries].map(async (entry) => (await checkedOf(page, source, entry)).check));
    const checked = ["The values, authors and times of this record come from the receipts of its entries."];
    const open = ["Whether the record has other changes. See the mark above the list."];
    return {
      change,
      steps,
      check: checkList(page, checks, { state: "proved", label: "Verified", checked, open }, "of this record"),
    };
  }

  async showMore(count = SHOWN_AT_ONCE) {
    this.rows.push(...(await this.#pager.take(count, (change) => this.#rowOf(change))));
    this.more = this.#pager.more;
    this.#page.lengths.set("changes", Math.max(this.rows.length, SHOWN_AT_ONCE));
    const whole = completenessOf(this.#source, this.#verdict, {
      checked: [
        "Within the listed range, no write, deletion or expiry is missing. The browser itself has applied the filters.",
      ],
      advice: "In a proved table, the Changes page can prove that no write is missing.",
    });
    if (whole.state === "proved") {
      whole.label = "No write is missing" + (this.more ? " so far" : "");
      whole.open?.push(
        "Whether every change has reached the ledger. Recording gaps are signed only in an evidence file.",
      );
    } else if (this.rows.length === 0 && this.#verdict.unproved.has("complete")) {
      Object.assign(whole, { state: "unchecked", label: "Asserted by the server" });
    }
    this.check = checkList(
      this.#page,
      this.rows.map(({ check }) => check),
      whole,
    );
  }
}
