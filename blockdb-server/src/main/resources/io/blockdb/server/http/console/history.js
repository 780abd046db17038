// Loads the history of a record, with what else the ledger has about each change, and starts the checks.

import { keyRoute } from "./client/http.js";
import { checkHistory, checkList, checkRevision, erasureKey, inTurn, notComplete } from "./proofs.js";
import { naming, revisionOf, revisionOfEntry } from "./revisions.js";
import { unless } from "./server.js";

/**
 * @typedef {import("./marks.js").Check} Check
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Listed} Listed
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {{revision: Revision, check: Check}} Checked
 * @typedef {{tx_id: string | null, count: number, withheld: boolean, ledger_id: string, entries: Listed[]}} Batch
 * @typedef {Checked & {erasure?: Checked, batch?: Batch}} Change
 */

const SHOWN_AT_ONCE = 25;

/**
 * The newest revision of a key, unless it is deleted, expired or erased.
 *
 * @param {Page} page
 * @param {{table: string, key: Uint8Array, ledger?: string}} asked
 * @returns {Promise<Checked | undefined>}
 */
async function current(page, { table, key, ledger }) {
  const { path, query } = keyRoute("get", table, key, { ledger });
  /** @type {(Listed & {ledger_id: string}) | undefined} */
  const got = await unless([404, 410], page.db.request(path, { query, signal: page.signal }));
  const revision = got && revisionOf(got, { table, key, ledger: ledger ?? got.ledger_id });
  return revision && { revision, check: checkRevision(page, revision) };
}

export class History {
  /** @type {Change[]} The oldest first. */
  changes = [];
  more = false;
  /** @type {Checked | undefined} The present value, while the history does not reach it. */
  present;
  /** @type {Check | undefined} */
  check;
  #page;
  #table;
  #key;
  #portions;

  /**
   * @param {Page} page
   * @param {import("./revisions.js").Table} table
   * @param {Uint8Array} key
   * @param {string} [ledger] whose system table is meant
   */
  constructor(page, table, key, ledger) {
    this.#page = page;
    this.#table = table;
    this.#key = key;
    this.#portions = page.user.reads(table.name) ? this.#read(ledger) : this.#audited(ledger);
  }

  /** @param {string} [ledger] */
  async *#read(ledger) {
    const [{ db, signal }, table, key] = [this.#page, this.#table.name, this.#key];
    /** @type {string | undefined} */
    let cursor;
    do {
      const { path, query } = keyRoute("history", table, key, { limit: SHOWN_AT_ONCE, ledger, cursor });
      /** @type {{revisions: Listed[], ledger_id: string, cursor: string | null} | undefined} */
      const answer = await unless([404], db.request(path, { query, signal }));
      const first = cursor === undefined;
      cursor = answer?.cursor ?? undefined;
      if (first && cursor !== undefined) {
        const newest = await current(this.#page, { table, key, ledger });
        const doubt = () =>
          notComplete(this.#page, "Whether this is the newest value. Show the later changes to see that.");
        this.present = newest && { ...newest, check: checkList(this.#page, [newest.check], [doubt()]) };
      }
      const revisions = answer?.revisions.map((one) => revisionOf(one, { table, key, ledger: answer.ledger_id }));
      yield { revisions: revisions ?? [], more: cursor !== undefined };
    } while (cursor !== undefined);
  }

  /**
   * An auditor who may not read the table gets proofs without values. Only a proved table lists older revisions that way.
   *
   * @param {string} [ledgerId]
   */
  async *#audited(ledgerId) {
    const [{ signal }, table, key] = [this.#page, this.#table.name, this.#key];
    const [named, { receipts, states }] = await Promise.all([naming(this.#page), this.#page.trust()]);
    let revisions = [];
    for await (const { sequence } of this.#table.proved
      ? states.history(key, { table, signal })
      : [{ sequence: undefined }]) {
      if (revisions.length === SHOWN_AT_ONCE) {
        yield { revisions, more: true };
        revisions = [];
      }
      const entry = await receipts.receipt(key, { table, sequence, ledgerId, signal });
      revisions.push(...(entry ? [named(revisionOfEntry(entry, false))] : []));
    }
    yield { revisions, more: false };
  }

  /**
   * @param {Revision} revision
   * @returns {Promise<Change>}
   */
  async #changeOf(revision) {
    const page = this.#page;
    const { sequence, ledger, value, deleted } = revision;
    // A member of an older release does not know the route, and the history is of use without it.
    /** @type {Batch | undefined} */
    const batch = await unless(
      [404],
      page.db.request("ledger/batch", { query: { sequence, ledger, limit: 1 }, signal: page.signal }),
    );
    const erasure =
      page.user.audits && !value && !deleted
        ? await current(page, { table: "_erasures", key: erasureKey(sequence), ledger })
        : undefined;
    return { revision, check: checkRevision(page, revision), erasure, batch };
  }

  async showMore() {
    const next = await this.#portions.next();
    if (next.done) {
      throw new Error("the history has broken off: load the page again");
    }
    const { revisions, more } = next.value;
    this.changes.push(...(await Promise.all(revisions.map((revision) => inTurn(() => this.#changeOf(revision))))));
    this.more = more;
    const all = this.changes.map(({ revision }) => revision);
    this.check = checkList(
      this.#page,
      this.changes.flatMap(({ check, erasure }) => (erasure ? [check, erasure.check] : check)),
      [checkHistory(this.#page, this.#table, this.#key, all, !more)],
    );
  }
}
