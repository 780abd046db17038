// Lists that come in pages.

/**
 * @import { Fields } from "./codec.js"
 * @import { Listing, SearchNotes } from "./types.js"
 */

/** @param {Fields} page Returns why its list may lack something. */
export function notesIn(page) {
  const [warnings, breaks] = ["warnings", "breaks"].map((name) => (page.has(name) ? page.texts(name) : []));
  return { warnings, breaks };
}

/** Which pages a read fetches, and what the server has said about them. */
export class Paging {
  onePage = false;
  /** Whether only the position of the cursor counts, and not its moment. */
  untrusted = false;
  /** @type {string | undefined} */
  start;
  /** @type {string | undefined} */
  following;
  /** @type {SearchNotes} */
  notes = { searched: "", warnings: [], breaks: [] };
  /** @type {string | undefined} Replaces the server's sentence about expired records. */
  expiryWarning;
  #report;

  /** @param {(sentence: string) => void} [report] gets each new sentence. A read that the client makes for itself has none */
  constructor(report) {
    this.#report = report;
  }

  /** @param {Partial<SearchNotes>} notes of one answer of the server */
  noteAnswer({ warnings = [], breaks }) {
    this.note({
      warnings: warnings.map((one) => (one.includes("since_expired") && this.expiryWarning) || one),
      breaks,
    });
  }

  /** @param {Partial<SearchNotes>} notes */
  note({ warnings = [], breaks = [] }) {
    for (const sentence of [...warnings, ...breaks]) {
      if (!this.notes.warnings.includes(sentence) && !this.notes.breaks.includes(sentence)) {
        this.#report?.(sentence);
      }
    }
    this.notes.breaks = [...new Set([...this.notes.breaks, ...breaks])];
    this.notes.warnings = [...new Set([...this.notes.warnings, ...warnings])];
  }

  /** @param {string} what */
  requireWhole(what) {
    if (this.onePage) {
      throw new TypeError(`${what} is checked as a whole, and has no cursor: iterate over it, or pass verify: false`);
    }
  }
}

/**
 * Makes the list of a read, which can also give single pages.
 *
 * @template T
 * @param {(sentence: string) => void} report
 * @param {(paging: Paging) => AsyncGenerator<T, void>} read
 * @returns {Listing<T>}
 */
export function pageable(report, read) {
  /** @type {Listing<T>["page"]} */
  const page = async (cursor, { untrusted = false } = {}) => {
    if (typeof (cursor ?? "") !== "string") {
      throw new TypeError(`a cursor must be a string, but its type is ${typeof cursor}`);
    }
    const paging = Object.assign(new Paging(report), { onePage: true, untrusted, start: cursor || undefined });
    const items = [];
    for await (const item of read(paging)) {
      items.push(item);
    }
    return { items, cursor: paging.following, ...paging.notes };
  };
  const whole = new Paging(report);
  const listing = Object.assign(read(whole), whole.notes, { page });
  whole.notes = listing; // The read then fills in the list's own fields.
  return listing;
}
