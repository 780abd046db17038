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

/** @param {string} text */
function crc32(text) {
  let crc = ~0;
  for (const byte of new TextEncoder().encode(text)) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) {
      crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
    }
  }
  return (~crc >>> 0).toString(16).padStart(8, "0");
}

/** @type {(endUser: string, wanted: string) => boolean} */
function mayBe(endUser, wanted) {
  const checksums = /^several users:(?: [0-9a-f]{1,8})+$/.test(endUser) ? endUser.split(" ").slice(2) : [];
  return wanted === endUser || checksums.some((each) => wanted === "several users" || crc32(wanted).startsWith(each));
}

/**
 * Whether a search finds an author. An id finds all that its principal has written, and never an end user.
 * A reference is also found with a mark of the command `follow` at its end.
 * Each user and reference of a followed transaction finds it.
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
    return /^[0-9a-f]{16}$/.test(wanted) ? wanted === principal : wanted !== "" && mayBe(onBehalfOf, wanted);
  }
  const unmarked = reference?.replace(followMark, "") ?? "";
  return (
    mayBe(onBehalfOf, asked.onBehalfOf) &&
    (asked.principal || principal) === principal &&
    [undefined, reference, unmarked, ...unmarked.split(" | also ")].includes(asked.reference)
  );
}
