// Parses and matches the author of an entry, as docs/internals/LEDGER.md specifies under "End users".

import { hex, sha256 } from "./bytes.js";

/**
 * The parts of an entry's author. `principal` wrote the entry on behalf of the end user `onBehalfOf`. With an end user,
 * `principal` is an id or empty. Without one, it is the whole author string.
 *
 * @typedef {{principal: string, onBehalfOf?: string, reference?: string}} Author
 */

/**
 * Matches the mark that a writer such as the PostgreSQL connector appends to a reference, if an entry may include
 * changes that its author did not make.
 */
const followMark = / \| may include (?:a migration|earlier changes)$/;

/**
 * Splits an author of the form `ID/USER#REFERENCE` into principal, end user and optional reference.
 *
 * @param {string} author as recorded in the ledger
 * @returns {Author}
 */
export function parseAuthor(author) {
  const parts = /^([0-9a-f]{16}|)\/([^/#]+)(?:#(.+))?$/s.exec(author);
  return parts ? { principal: parts[1], onBehalfOf: parts[2], reference: parts[3] } : { principal: author };
}

/**
 * Formats an end user or reference for display. A string with unusual characters, or one that begins like a principal's
 * id, is quoted, so that no part of it can pass for a principal.
 *
 * @param {string} text
 */
export function quotedIfUnusual(text) {
  return /^(?![0-9a-f]{16})[\p{L}\p{N} @._|:+-]+$/u.test(text) ? text : `"${text.replaceAll('"', '""')}"`;
}

const space = String.raw`[ \u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000]`;
const escaped = new RegExp(
  String.raw`[/#\p{Cc}\ufffd]|^${space}|${space}$|%(?=[0-9A-F]{2})|(?<=^several) (?=users$)`,
  "gu",
);

/**
 * Returns the end user that is recorded for a login name (its substitute): reserved characters are percent-encoded, and
 * a result over 128 bytes is truncated and ends with a hash.
 *
 * @param {string} login
 */
async function endUserOf(login) {
  const whole = login
    .replace(escaped, encodeURIComponent)
    .replace(/\p{Cs}/gu, (lone) => `%FE${lone.charCodeAt(0).toString(16).toUpperCase()}`);
  const bytes = new TextEncoder().encode(whole);
  if (bytes.length <= 128) {
    return whole;
  }
  const { read } = new TextEncoder().encodeInto(whole, new Uint8Array(85));
  return `${whole.slice(0, read)}%FF${hex(await sha256(bytes)).slice(0, 40)}`;
}

/**
 * Returns a predicate that tests whether an author matches an author filter. A login name also matches its escaped
 * substitute.
 *
 * @param {string} wanted the filter, in a form that `isAuthor` accepts
 * @returns {Promise<(author: string) => boolean>}
 */
export async function authorFilter(wanted) {
  const texts = [wanted];
  for (const start of ["", ...(/^(?:[0-9a-f]{16})?\//.exec(wanted) ?? [])]) {
    const user = await endUserOf(wanted.slice(start.length));
    if (user.includes("%")) {
      texts.push(`${start || "/"}${user}`);
    }
  }
  return (author) => texts.some((text) => isAuthor(author, text));
}

/**
 * Returns whether an author matches an author filter. An id matches everything that its principal wrote, and never an
 * end user of that name. A reference also matches if the entry has it with a `followMark` appended.
 *
 * @param {string} author as recorded in the ledger
 * @param {string} wanted an id, `USER`, `/USER` or `ID/USER`; the last two may end with `#REFERENCE`
 */
function isAuthor(author, wanted) {
  const [{ principal, onBehalfOf, reference }, asked] = [parseAuthor(author), parseAuthor(wanted)];
  if (!onBehalfOf) {
    return author === wanted;
  }
  if (!asked.onBehalfOf) {
    return wanted === (/^[0-9a-f]{16}$/.test(wanted) ? principal : onBehalfOf);
  }
  return (
    asked.onBehalfOf === onBehalfOf &&
    (asked.principal || principal) === principal &&
    [undefined, reference, reference?.replace(followMark, "")].includes(asked.reference)
  );
}
