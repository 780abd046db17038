// The end user in the author of an entry (LEDGER.md, section End users).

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

/**
 * Whether a search finds an author. An id finds all that its principal has written, and never an end user.
 * A reference is also found with a mark of the command `follow` at its end.
 *
 * @param {string} author as the ledger has it
 * @param {string} wanted an id, `USER`, `/USER` or `ID/USER`; the last two may end with `#REFERENCE`
 */
export function isAuthor(author, wanted) {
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
