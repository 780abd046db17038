// Reads data through the verifying client, and converts the client's verdicts to the proof status marks of rows and
// lists. This file verifies no proof itself: a row marked as verified is always an entry that the client returned.

import { BlockDbError, UnprovedError } from "./client/index.js";
import { parseAuthor } from "./client/verifier/author.js";
import { Check, Mismatch, worstOf } from "./marks.js";
import { naming, principalsOf, revisionOfEntry } from "./revisions.js";
import { connect, SEARCH_TIMEOUT } from "./server.js";
import { digits, explained } from "./text.js";

/**
 * @typedef {import("./client/index.js").BlockDb} BlockDb
 * @typedef {import("./client/index.js").Entry} Entry
 * @typedef {import("./client/index.js").Verdict} Verdict
 * @typedef {import("./marks.js").Finding} Finding
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {{revision: Revision, check: Check, erasure?: Checked}} Checked
 */

/**
 * The clients from which a page reads its entries.
 * @typedef {object} Source
 * @property {BlockDb} db verifies each entry by its receipt, unless `problem` is set
 * @property {BlockDb} [states] reads with state proofs, which also show completeness
 * @property {string} [problem] why no proofs are checked; undefined if they are
 */

/**
 * The maximum number of concurrent requests made through `inTurn`. A browser opens six connections to a server, and two
 * are left free for the user's next click.
 */
const RECEIPTS_AT_ONCE = 4;

/** @type {Promise<unknown>[]} */
const queues = Array.from({ length: RECEIPTS_AT_ONCE }, () => Promise.resolve());

/**
 * Runs `work` in one of `RECEIPTS_AT_ONCE` queues, chosen round-robin, to limit the number of concurrent requests.
 * @template T
 * @param {() => Promise<T>} work
 */
export function inTurn(work) {
  const done = Promise.resolve(queues.shift()).then(work);
  queues.push(done.catch(() => {}));
  return done;
}

/**
 * Returns a `Source` that checks no proofs.
 * @param {string} problem the reason, which is shown to the user
 * @returns {Source}
 */
export const unproved = (problem) => ({ db: connect({ timeout: SEARCH_TIMEOUT }), problem });

/**
 * Calls `load` with clients that check proofs. If the browser cannot check proofs, or the server cannot currently
 * supply them, calls `load` with an unverified client instead. An invalid proof is an error, and never causes that
 * fallback.
 * @template T
 * @param {Page} page
 * @param {(source: Source) => Promise<T>} load
 * @returns {Promise<T>}
 */
export async function withProofs(page, load) {
  /** @param {unknown} error */
  const without = (error) => load(unproved(explained(error))).catch(() => Promise.reject(error));
  return page.trust().then(
    ({ receipts, states }) =>
      load({ db: receipts, states }).catch((error) =>
        error instanceof BlockDbError && !(error instanceof UnprovedError) ? without(error) : Promise.reject(error),
      ),
    (error) => load(unproved(explained(error))),
  );
}

/**
 * Splits an iterator's items into pages on demand. After a failure, every further call fails too, so that no item is
 * silently skipped.
 * @template [E=Entry]
 */
export class Pager {
  more = true;
  #entries;
  /** @type {IteratorResult<E, void> | undefined} */
  #next;
  #broken = false;

  /** @param {AsyncIterator<E, void> | Iterator<E, void>} entries */
  constructor(entries) {
    this.#entries = entries;
  }

  /**
   * Returns up to `count` further items, each passed through `convert`, and updates `more`.
   * @template T
   * @param {number} count
   * @param {(entry: E) => Promise<T>} convert
   */
  async take(count, convert) {
    if (this.#broken) {
      throw new Error("the list was interrupted: reload the page");
    }
    this.#broken = true;
    const taken = [];
    this.#next ??= await this.#entries.next();
    while (!this.#next.done && taken.length < count) {
      taken.push(this.#next.value);
      this.#next = await this.#entries.next();
    }
    const converted = await Promise.all(taken.map((entry) => inTurn(() => convert(entry))));
    [this.more, this.#broken] = [!this.#next.done, false];
    return converted;
  }
}

/** @type {WeakMap<Page, Map<string, Promise<string | undefined>>>} */
const provedNames = new WeakMap();

/**
 * Returns the name of an entry's author, because the entry stores only the principal's id. For auditors, the name is
 * verified by a receipt. Other users get only their own name, and undefined for anybody else.
 * @param {Page} page
 * @param {BlockDb} db
 * @param {string} author
 */
export async function provedName(page, db, author) {
  const id = parseAuthor(author).principal;
  const { who, audits } = page.user;
  if (!audits || id === "") {
    return id === who.principal ? (who.name ?? undefined) : undefined;
  }
  const names = provedNames.get(page) ?? new Map();
  provedNames.set(page, names);
  if (!names.has(id)) {
    const principal = db.receipt(id, { table: "_principals", signal: page.signal });
    names.set(
      id,
      principal.then((entry) => (entry?.value ? /** @type {{name?: string}} */ (entry.json()).name : undefined)),
    );
  }
  const name = await names.get(id);
  // The name of a single sign-on account is erasable, so its receipt has only a placeholder. Use the unverified name
  // from the server's list.
  const listed = name === `sso-${id}` ? (await principalsOf(page)).get(id) : undefined;
  return listed && listed !== name ? `${listed} (name not verified)` : name;
}

/**
 * @param {Page} page
 * @param {string} problem
 */
export const notChecked = (page, problem) =>
  new Check(page, async () => ({ state: "unchecked", label: "Not checked", problem }));

/**
 * @param {Page} page
 * @param {BlockDb} db
 * @param {{table: string, key: Uint8Array, sequence: number, ledgerId?: string}} entry
 */
async function receiptOf({ signal }, db, { table, key, sequence, ledgerId }) {
  const entry = await db.receipt(key, { table, sequence, ledgerId, signal });
  if (!entry) {
    throw new Mismatch(`the server has no receipt for entry ${sequence}`);
  }
  return entry;
}

/**
 * Converts an entry that the client has read to a revision for display, together with its proof status.
 * @param {Page} page
 * @param {Source} source
 * @param {Entry} given
 * @param {boolean} [showsValue] whether to include the value. Default: whether the user may read the table
 * @returns {Promise<Checked>}
 */
export async function checkedOf(page, source, given, showsValue = page.user.reads(given.table)) {
  if (source.problem !== undefined) {
    const revision = (await naming(page))(revisionOfEntry(given, showsValue));
    return { revision, check: notChecked(page, source.problem) };
  }
  // Fetch the receipt unless the entry has both a receipt and a timestamp. A read with state proofs returns no
  // timestamp, even where it returns a receipt (for a cross-shard write that its shard applied after the snapshot).
  const isWhole = given.proof?.receipt && given.timestamp !== undefined;
  const entry = isWhole ? given : await receiptOf(page, source.db, given);
  const { sequence, height = 0, author = "", state, proof } = entry;
  const revision = { ...revisionOfEntry(entry, showsValue), authorName: await provedName(page, source.db, author) };
  /** @type {Finding} */
  const finding = {
    state: "proved",
    label: "Verified",
    checked: [
      `This ${entry.deleted ? "deletion" : "write"} is entry ${digits(sequence)} of the signed ledger, in block ${digits(height)}.`,
      `Its key, ${revision.value ? "value, " : ""}author and time on this page come from that proof.`,
      ...(state === "erased" ? ["The ledger records that the value was erased."] : []),
    ],
    open: ["Whether it is the newest change of its record.", "Whether the server’s clock was right."],
    proof: { name: `receipt-${sequence}.json`, text: String(proof?.receipt) },
  };
  if (showsValue && state === "withheld") {
    Object.assign(finding, { state: "partly", label: "Verified without its value" });
    finding.open?.unshift("Why the value is missing. The server withholds it, and proves no erasure.");
  }
  const erasure = proof?.erasure && (await checkedOf(page, source, proof.erasure));
  return { revision, check: new Check(page, async () => finding), erasure };
}

/**
 * Fetches the receipt of an entry that the server listed without proof, and returns the verified entry. On failure,
 * returns the listed entry with a proof status that reports the error.
 * @param {Page} page
 * @param {Revision} listed
 * @param {{showsValue?: boolean, block?: number}} [options] `block` is the height of the block that must contain the
 *     entry
 * @returns {Promise<Checked>}
 */
export async function proveListed(page, listed, { showsValue = false, block } = {}) {
  try {
    const { receipts: db } = await page.trust();
    return await inTurn(async () => {
      const entry = await receiptOf(page, db, { ...listed, ledgerId: listed.ledger });
      if (entry.ledgerId !== listed.ledger || entry.height !== (block ?? entry.height)) {
        throw new Mismatch(`entry ${entry.sequence} is not where the server has listed it`);
      }
      return checkedOf(page, { db }, entry, showsValue);
    });
  } catch (error) {
    return { revision: listed, check: new Check(page, () => Promise.reject(error)) };
  }
}

/**
 * Converts the client's verdict on a list to a finding about the list's completeness.
 * @param {Source} source
 * @param {Verdict} verdict
 * @param {{checked: string[], advice: string}} words the sentences that say what a completeness proof shows, and the
 *     advice on how to get such a proof
 * @returns {Finding}
 */
export function completenessOf({ problem }, verdict, { checked, advice }) {
  if (problem !== undefined) {
    return { state: "unchecked", label: "Not checked", problem };
  }
  const { unproved, heights } = verdict;
  // Withheld values do not affect completeness, and each row's own mark reports them.
  unproved.delete("withheld");
  const open = verdict.sentences();
  if (unproved.has("complete") || heights.size === 0) {
    return { state: "partly", label: "Verified one by one", open: [...open, advice].filter(Boolean) };
  }
  if (unproved.has("author")) {
    return { state: "partly", label: "The name is not proved", open };
  }
  const blocks = [...heights.values()].map(digits).join(", ");
  const state =
    heights.size > 1
      ? `The shards show their states after the blocks ${blocks}.`
      : `This is the state after block ${blocks}.`;
  const finding = { checked: [...checked, state], open };
  return unproved.has("transactions")
    ? { ...finding, state: "shards", label: "Complete in each shard" }
    : { ...finding, state: "proved", label: "Nothing is missing" };
}

/**
 * Returns the proof status of a list: the worst of its rows' findings and the finding about its completeness.
 * @param {Page} page
 * @param {Check[]} rows
 * @param {Finding} list the finding about the list's completeness
 * @param {string} [where] a phrase that says where the rows are, for the explanation
 */
export function checkList(page, rows, list, where = "on this page") {
  return new Check(page, async () => {
    const each = await Promise.all(rows.map(({ done }) => done));
    const worst = worstOf([list, ...each]);
    if (worst.problem) {
      return worst;
    }
    const entries = each.length === 1 ? "the entry" : `each of the ${digits(each.length)} entries`;
    const signed = `The signed ledger has ${entries} ${where}.`;
    return {
      state: worst.state,
      label: worst === list ? list.label : "Verified, except for a withheld value",
      checked: [...(each.length > 0 ? [signed] : []), ...(list.checked ?? [])],
      open: [...(list.open ?? []), ...(worst === list ? [] : (worst.open ?? []).slice(0, 1))],
    };
  });
}

/**
 * Returns the finding for a list whose entries are verified individually, but which has no completeness proof.
 * @param {string} why a sentence that says what remains unverified
 * @returns {Finding}
 */
export const notComplete = (why) => ({ state: "partly", label: "Verified one by one", open: [why] });
