// The end user in the author of an entry (LEDGER.md, section End users).

import { hex, sha256 } from "./bytes.js";

/**
 * `principal` wrote the entry. It is an id or empty if there is an end user, and otherwise the whole author.
 *
 * @typedef {{principal: string, onBehalfOf?: string, reference?: string}} Author
 */

const followMark = / \| may include (?:a migration|earlier changes)$/;

/**
 * @param {string} author as the ledger has it
 * @returns {Author}
 */
export function parseAuthor(author) {
  const parts = /^([0-9a-f]{16}|)\/([^/#]+)(?:#(.+))?$/s.exec(author);
  return parts ? { principal: parts[1], onBehalfOf: parts[2], reference: parts[3] } : { principal: author };
}

/**
 * An end user or a reference for people. An unusual one gets quotes, so that no part of it seems to name a principal.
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
 * The end user that stands for a login name.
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
 * A function that says whether a search finds an author. It also finds a substitute by the real name.
 *
 * @param {string} wanted as in `isAuthor`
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
 * Whether a search finds an author. An id finds all that its principal has written, and never an end user.
 * A reference is also found with a mark of the command `follow` at its end.
 *
 * @param {string} author as the ledger has it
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
