// Compares what is on the screen with what the client can prove.

import { compare } from "./client/codec.js";
import { equal } from "./client/verifier/bytes.js";
import { Check, Mismatch, worstOf } from "./marks.js";
import { digits, shortened, textOrHex } from "./text.js";

/**
 * @typedef {import("./client/index.js").Entry} Entry
 * @typedef {import("./marks.js").Verdict} Verdict
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {import("./trust.js").Trust} Trust
 */

/** A browser has six connections to a server. The others are for the user's next click. */
const RECEIPTS_AT_ONCE = 4;

/** @type {Promise<unknown>[]} */
const lanes = Array.from({ length: RECEIPTS_AT_ONCE }, () => Promise.resolve());

/**
 * @template T
 * @param {() => Promise<T>} work
 */
export function inTurn(work) {
  const done = Promise.resolve(lanes.shift()).then(work);
  lanes.push(done.catch(() => {}));
  return done;
}

/**
 * The key of the entry in `_erasures` that erases an entry.
 *
 * @param {number} sequence
 */
export function erasureKey(sequence) {
  const key = new Uint8Array(8);
  new DataView(key.buffer).setBigUint64(0, BigInt(sequence));
  return key;
}

/**
 * What a revision shows otherwise than a proved entry; undefined if nothing. A proof of state has no time.
 *
 * @param {Revision} shown
 * @param {Entry} proved
 */
function difference(shown, proved) {
  /** @type {<T>(one: T | undefined, other: T | undefined) => boolean} */
  const differ = (one, other) => one !== undefined && other !== undefined && one !== other;
  /** @type {[string, boolean][]} */
  const parts = [
    ["record", !equal(shown.key, proved.key) || shown.table !== proved.table],
    ["change", shown.sequence !== proved.sequence || shown.deleted !== proved.deleted],
    ["value", shown.value !== undefined && proved.value !== null && !(shown.value && equal(shown.value, proved.value))],
    ["author", shown.author !== proved.author],
    ["time", differ(shown.timestamp, proved.timestamp)],
    ["block", differ(shown.height, proved.height) || differ(shown.ledger, proved.ledgerId)],
    ["expiry", shown.expiresAt !== proved.expiresAt],
  ];
  const part = parts.find(([, differs]) => differs)?.[0];
  if (!part && shown.value && !proved.value) {
    throw new Error("the proof lacks the value, which may have been erased meanwhile: load the page again");
  }
  return (
    part && `the server shows another ${part} than it can prove, at the key ${shortened(textOrHex(shown.key), 100)}`
  );
}

/** @type {WeakMap<Page, Map<string, Promise<string | undefined>>>} */
const provedNames = new WeakMap();

/**
 * An entry has only the id of its author. Auditors can prove the name, and others are shown no name but their own.
 *
 * @param {Page} page
 * @param {Trust} trust
 * @param {string} id
 */
function nameOf(page, { receipts }, id) {
  const { who, audits } = page.user;
  if (!audits) {
    return id === who.principal ? who.name : undefined;
  }
  const names = provedNames.get(page) ?? new Map();
  provedNames.set(page, names);
  if (!names.has(id)) {
    const principal = receipts.receipt(id, { table: "_principals", signal: page.signal });
    names.set(
      id,
      principal.then((entry) => (entry?.value ? /** @type {{name?: string}} */ (entry.json()).name : undefined)),
    );
  }
  return names.get(id);
}

/**
 * Checks one revision by its receipt.
 *
 * @param {Page} page
 * @param {Revision} shown
 */
export function checkRevision(page, shown) {
  const { table, key, sequence, ledger: ledgerId } = shown;
  const { signal } = page;
  return new Check(page, async (trust) => {
    const proved = await inTurn(() => trust.receipts.receipt(key, { table, sequence, ledgerId, signal }));
    const wrong = proved ? difference(shown, proved) : "the server has no receipt for what it shows";
    if (wrong || !proved) {
      throw new Mismatch(wrong);
    }
    if (shown.authorName !== undefined && shown.authorName !== (await nameOf(page, trust, shown.author))) {
      throw new Mismatch("the server shows another name of the author than it can prove");
    }
    const what = shown.deleted ? "This deletion" : "This write";
    const checked = [
      `${what} is entry ${digits(sequence)} of the signed ledger, in block ${digits(Number(proved.height))}.`,
      `The ledger has the same key, ${shown.value ? "value, " : ""}author and time as this page.`,
    ];
    const open = ["Whether it is the newest change of its record.", "Whether the server’s clock was right."];
    const proof = { name: `receipt-${sequence}.json`, text: String(proved.proof?.receipt) };
    if (shown.value === null && !shown.deleted) {
      if (!page.user.audits) {
        open.unshift("Whether the value was really erased. An auditor can check that.");
        return { state: "partly", label: "Proved without its value", checked, open, proof };
      }
      if (
        !(await trust.receipts.receipt(erasureKey(sequence), { table: "_erasures", ledgerId: proved.ledgerId, signal }))
      ) {
        throw new Mismatch("the server withholds the value, and cannot prove that it was erased");
      }
      checked.push("The ledger records that the value was erased.");
    }
    return { state: "proved", label: "Proved", checked, open, proof };
  });
}

/**
 * Where a list differs from a proved one; undefined if nowhere. It reads no further than the first difference.
 *
 * @param {Revision[]} shown
 * @param {AsyncIterable<Entry> | Entry[]} proved
 * @returns {Promise<{problem: string, longer: boolean} | undefined>} `longer`: the proved list only goes on
 */
async function listDifference(shown, proved) {
  let at = 0;
  for await (const entry of proved) {
    const one = shown[at++];
    const problem =
      !one || compare(entry.key, one.key) < 0 || (equal(entry.key, one.key) && entry.sequence < one.sequence)
        ? `the server has left out entry ${entry.sequence}, with the key ${shortened(textOrHex(entry.key), 100)}`
        : difference(one, entry);
    if (problem) {
      return { problem, longer: !one };
    }
  }
  return at < shown.length ? { problem: "the server shows more than it can prove", longer: false } : undefined;
}

/** @type {Verdict} */
const OUTDATED = {
  state: "outdated",
  label: "Not up to date",
  problem: "The ledger has a newer change than this page shows. Load the page again.",
};

/** @type {(what: string) => Verdict} */
const notProvable = (what) => ({
  state: "partly",
  label: "Proved one by one",
  open: [`Whether ${what} is missing. An administrator can switch on such proofs for this table.`],
});

/**
 * Proves that some records are all within a range of keys.
 *
 * @param {Page} page
 * @param {import("./revisions.js").Table} table
 * @param {Revision[]} records in the order of their keys
 * @param {{from?: Uint8Array, to?: Uint8Array, at: number | string, past: boolean}} range `at` is the state that the
 *   server has listed
 */
export function checkRange(page, table, records, { from, to, at, past }) {
  return new Check(page, async ({ states }) => {
    if (!table.proved) {
      return notProvable("a record");
    }
    const compared = async (/** @type {number | string | undefined} */ state) => {
      const proved = [];
      for await (const entry of states.scan({
        table: table.name,
        from,
        to,
        at: state,
        pageSize: 1000,
        signal: page.signal,
      })) {
        if (proved.push(entry) > records.length) {
          break;
        }
      }
      // A proof has keys that share 200 bytes in any order.
      return listDifference(
        records,
        proved.sort((one, other) => compare(one.key, other.key)),
      );
    };
    // The server could pass an old state off as the present. So the listed state only explains a difference.
    if (!past && !(await compared(undefined))) {
      return {
        state: "proved",
        label: "Nothing is missing",
        checked: ["As far as the list goes, no record is missing, and each has its newest value."],
      };
    }
    const wrong = await compared(at);
    if (records.some(({ expiresAt = Infinity }) => expiresAt <= Date.now() * 1000)) {
      return {
        ...OUTDATED,
        problem: "A record on this page has expired, by this computer’s clock. Load the page again.",
      };
    }
    if (wrong) {
      throw new Mismatch(wrong.problem);
    }
    return past
      ? {
          state: "proved",
          label: "Nothing is missing",
          checked: [`As far as the list goes, it has all records of the state after block ${at}.`],
          open: ["Whether that block is the last one of the chosen time.", "Records that have expired since."],
        }
      : OUTDATED;
  });
}

/**
 * Proves that some revisions are the whole history of a record, or its beginning.
 *
 * @param {Page} page
 * @param {import("./revisions.js").Table} table
 * @param {Uint8Array} key
 * @param {Revision[]} revisions the oldest first
 * @param {boolean} whole
 */
export function checkHistory(page, table, key, revisions, whole) {
  return new Check(page, async ({ states }) => {
    if (!table.proved) {
      return notProvable("a change");
    }
    const wrong = await listDifference(revisions, states.history(key, { table: table.name, signal: page.signal }));
    if (wrong && !wrong.longer) {
      throw new Mismatch(wrong.problem);
    }
    if (!whole) {
      const checked = ["No change is missing up to the last one on this page."];
      return { state: "proved", label: "Nothing is missing so far", checked, open: ["The later changes."] };
    }
    const all = revisions.length === 0 ? "No record ever had this key." : "These are all changes of the record.";
    return wrong ? OUTDATED : { state: "proved", label: "Nothing is missing", checked: [all] };
  });
}

/**
 * The mark of a list: the worst of its rows, and of the proofs that nothing is missing.
 *
 * @param {Page} page
 * @param {Check[]} rows
 * @param {Check[]} wholeness at least one
 */
export function checkList(page, rows, wholeness) {
  return new Check(page, async () => {
    const [each, whole] = await Promise.all(
      [rows, wholeness].map((checks) => Promise.all(checks.map(({ done }) => done))),
    );
    const [list, worst] = [worstOf(whole), worstOf([...whole, ...each])];
    if (worst.problem) {
      return worst;
    }
    const entries = each.length === 1 ? "the entry" : `each of the ${digits(each.length)} entries`;
    const signed = `The signed ledger has ${entries} on this page.`;
    return {
      state: worst.state,
      label: worst === list ? list.label : "Proved, except for an erasure",
      checked: [...(each.length > 0 ? [signed] : []), ...(list.checked ?? [])],
      open: [...(list.open ?? []), ...(worst === list ? [] : (worst.open ?? []).slice(0, 1))],
    };
  });
}

/**
 * Stands for a proof that nothing is missing, where there is none.
 *
 * @param {Page} page
 * @param {string} why
 */
export function notComplete(page, why) {
  return new Check(page, async () => ({ state: "partly", label: "Proved one by one", open: [why] }));
}
