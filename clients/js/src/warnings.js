// Warns the application that the result of a historical read may be incomplete, because of expired records or recording
// gaps.

import { absentIf, BlockDbError, isMissingRoute } from "./errors.js";
import { parseAt, textOf } from "./moment.js";
import { notesIn } from "./paging.js";
import { isPresent } from "./verifier/state.js";

/**
 * @import { RefusedError } from "./errors.js"
 * @import { Http } from "./http.js"
 * @import { Paging } from "./paging.js"
 * @import { GetOptions } from "./types.js"
 */

const REMEMBERED_MAX = 1000;

const EXPIRED = "Some records have expired since then, and are left out: sinceExpired includes them.";
const MAYBE_EXPIRED = "If records have expired since then, they are left out: with a time, sinceExpired includes them.";

/**
 * Creates the default `onWarning` listener, which logs each distinct warning once. Otherwise one old recording gap
 * would be logged by every read of a history.
 */
function toLog() {
  const logged = new Set();
  return (/** @type {string} */ warning) => {
    if (logged.size >= REMEMBERED_MAX) {
      logged.clear();
    }
    if (!logged.has(warning)) {
      logged.add(warning);
      console.warn(warning);
    }
  };
}

/**
 * Returns a factory of per-table warning callbacks. Each callback prefixes a warning with its table's name, and passes
 * it to `listener`. The table null means all tables, and adds no prefix.
 *
 * @param {(warning: string) => unknown} [listener]
 * @returns {(table?: string | null) => (sentence: string) => void}
 */
export function reporters(listener = toLog()) {
  return (table = "default") =>
    async (sentence) => {
      const warning =
        (table === null ? "" : `Table ${table}: `) +
        sentence.replace("since_expired includes", "sinceExpired includes");
      try {
        await listener(warning);
      } catch (error) {
        console.error("onWarning failed on:", warning, error);
      }
    };
}

/**
 * Returns a `catch` handler that turns a `NotFound` error for a key into `undefined`, and records the error's warnings
 * and recording gaps in `paging`.
 *
 * @param {Paging} [paging]
 * @returns {(error: RefusedError) => undefined}
 */
export const notedAbsence = (paging) => (error) => {
  absentIf("NotFound")(error);
  paging?.noteAnswer(error);
};

/**
 * Prepares the warnings of a verified or proved read. Such a read sends heights instead of a time, so the server lists
 * no recording gaps, and cannot tell whether a record had already expired at that time. This function therefore fetches
 * the gaps separately, and weakens the expiry warning.
 *
 * @param {Paging} paging
 * @param {Http} http
 * @param {GetOptions} options
 * @param {Uint8Array} [key]
 */
export async function beginCheckedState(paging, http, options, key) {
  paging.expiryWarning = MAYBE_EXPIRED;
  if (parseAt(options.at).micros !== undefined && !paging.start) {
    paging.note({ breaks: await fetchBreaks(http, options, key) });
  }
}

/**
 * Fetches the descriptions of the recording gaps for a table or key, which proofs do not include. If the request fails,
 * returns a warning instead, so that the read still succeeds.
 *
 * @param {Http} http
 * @param {GetOptions} options
 * @param {Uint8Array} [key]
 */
export async function fetchBreaks(http, { table = "default", at, signal }, key) {
  const query = { table, encoding: "base64", key, to: textOf(at) };
  try {
    return (await http.json({ path: "breaks", query, signal }, notesIn)).breaks;
  } catch (error) {
    if (!(error instanceof BlockDbError)) {
      throw error;
    }
    return isMissingRoute(error) ? [] : [`Changes may be missing: recording gaps cannot be read (${error.message}).`];
  }
}

/**
 * Returns whether a read includes a revision: a put that has not expired at `time`. If a historical read omits a
 * revision that expired after `at`, adds a warning. A height has no proved time, so the warning then says only that
 * this may have happened.
 *
 * @param {Parameters<typeof isPresent>[0]} revision
 * @param {number} time for the expiry check, in microseconds since the Unix epoch
 * @param {GetOptions} options
 * @param {Paging} paging
 */
export function isShown(revision, time, { at }, paging) {
  if (isPresent(revision, time)) {
    return true;
  }
  const { heights, micros } = parseAt(at);
  if ((heights || micros !== undefined) && isPresent(revision, Number(micros ?? 0))) {
    paging.note({ warnings: [heights ? MAYBE_EXPIRED : EXPIRED] });
  }
  return false;
}
