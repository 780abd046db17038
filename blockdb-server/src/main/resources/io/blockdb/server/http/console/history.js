// Loads a record's history page by page, with the proof status and the batch of each entry.

import { Verdict } from "./client/index.js";
import { checkedOf, checkList, completenessOf, notComplete, Pager, withProofs } from "./proofs.js";
import { unless } from "./server.js";

/**
 * @typedef {import("./client/index.js").Entry} Entry
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./proofs.js").Checked} Checked
 * @typedef {import("./proofs.js").Source} Source
 * @typedef {import("./revisions.js").Listed} Listed
 * @typedef {import("./revisions.js").Table} Table
 * @typedef {{tx_id: string | null, count: number, withheld: boolean, ledger_id: string, entries: Listed[]}} Batch
 * @typedef {Checked & {batch?: Batch}} Change
 */

const SHOWN_AT_ONCE = 25;

/**
 * Returns the server's sentences about a table's recording gaps ("breaks"), the intervals in which changes may be
 * missing. Returns none for a system table, or if the member runs an older release that lacks the route.
 * @param {Page} page
 * @param {string} table
 * @param {string} [to] the end of the period. Default: the present
 */
export async function breaksOf({ db, signal }, table, to) {
  /** @type {{breaks?: string[]} | undefined} */
  const answer = table.startsWith("_")
    ? undefined
    : await unless([404], db.request("breaks", { query: { table, to }, signal }));
  return answer?.breaks ?? [];
}

export class History {
  /**
   * The changes loaded so far, oldest first.
   * @type {Change[]}
   */
  changes = [];
  more = false;
  /**
   * The record's latest change, fetched separately if the first page of the history does not include it.
   * @type {Checked | undefined}
   */
  present;
  /** @type {import("./marks.js").Check | undefined} */
  check;
  #page;
  #source;
  #verdict = new Verdict();
  /** @type {Pager} */
  #pager = new Pager([].values());

  /**
   * @param {Page} page
   * @param {Source} source
   */
  constructor(page, source) {
    this.#page = page;
    this.#source = source;
  }

  /**
   * Creates a history, and loads its first page.
   * @param {Page} page
   * @param {Table} table
   * @param {Uint8Array} key
   * @param {string} [ledgerId] for a system table, the ledger whose table is meant
   */
  static open(page, table, key, ledgerId) {
    return withProofs(page, async (source) => {
      const history = new History(page, source);
      const asked = { table: table.name, ledgerId, signal: page.signal };
      const verdict = source.states && history.#verdict;
      const newest = () => source.db.receipt(key, { ...asked, verdict });
      const db = (table.proved && source.states) || source.db;
      // An auditor without read permission gets proofs without values. Only a proved table can list older revisions
      // that way, so for other tables show only the latest revision.
      history.#pager = new Pager(
        table.proved || page.user.reads(table.name)
          ? db.history(key, { ...asked, verdict, pageSize: SHOWN_AT_ONCE + 1 })
          : [await newest()].flatMap((entry) => entry ?? []).values(),
      );
      await history.showMore();
      const entry = history.more && verdict ? await newest() : undefined;
      if (entry) {
        const present = await checkedOf(page, source, entry);
        const doubt = notComplete("Whether this is the newest value. Show the later entries to see that.");
        history.present = { ...present, check: checkList(page, [present.check], doubt) };
      }
      return history;
    });
  }

  /**
   * @param {Entry} entry
   * @returns {Promise<Change>}
   */
  async #changeOf(entry) {
    const page = this.#page;
    const query = { sequence: entry.sequence, ledger: entry.ledgerId, limit: 1 };
    // Ignore a 404: members of older releases lack this route, and the history is useful without the batch.
    /** @type {Batch | undefined} */
    const batch = await unless([404], page.db.request("ledger/batch", { query, signal: page.signal }));
    return { ...(await checkedOf(page, this.#source, entry)), batch };
  }

  async showMore() {
    this.changes.push(...(await this.#pager.take(SHOWN_AT_ONCE, (entry) => this.#changeOf(entry))));
    this.more = this.#pager.more;
    const all = this.changes.length === 0 ? "No record ever had this key." : "These are all entries of the record.";
    const whole = completenessOf(this.#source, this.#verdict, {
      checked: [this.more ? "No entry is missing up to the last one on this page." : all],
      advice: "An administrator can enable state proofs, which show that no entry is missing.",
    });
    this.check = checkList(
      this.#page,
      this.changes.flatMap(({ check, erasure }) => (erasure ? [check, erasure.check] : check)),
      this.more && whole.state === "proved" ? { ...whole, label: "Nothing is missing so far" } : whole,
    );
  }
}
