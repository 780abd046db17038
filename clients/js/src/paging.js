// Cursor-based pagination, and the warnings that come with pages.

/**
 * @import { Fields } from "./codec.js"
 * @import { Listing, SearchNotes } from "./types.js"
 */

/**
 * Returns a response's warnings and recording gaps (`breaks`), which say why its result may be incomplete.
 *
 * @param {Fields} page
 */
export function notesIn(page) {
  const [warnings, breaks] = ["warnings", "breaks"].map((name) => (page.has(name) ? page.texts(name) : []));
  return { warnings, breaks };
}

/** The pagination state of one read, and the warnings and recording gaps reported for that read. */
export class Paging {
  onePage = false;
  /**
   * Whether the cursor comes from an untrusted user. The server then uses only the cursor's position, not its snapshot.
   */
  untrusted = false;
  /**
   * The cursor of the first page to fetch; undefined to start at the beginning.
   *
   * @type {string | undefined}
   */
  start;
  /**
   * The cursor after the last fetched page; undefined at the end of the list.
   *
   * @type {string | undefined}
   */
  following;
  /** @type {SearchNotes} */
  notes = { searched: "", warnings: [], breaks: [] };
  /**
   * If set, replaces the server's warning about records that have expired since the requested point in time.
   *
   * @type {string | undefined}
   */
  expiryWarning;
  #report;

  /**
   * @param {(sentence: string) => void} [report] is called once for each distinct warning or recording gap. The
   *     client's internal reads omit it
   */
  constructor(report) {
    this.#report = report;
  }

  /**
   * Records the warnings and recording gaps of one server response, and applies `expiryWarning`.
   *
   * @param {Partial<SearchNotes>} notes
   */
  noteAnswer({ warnings = [], breaks }) {
    this.note({
      warnings: warnings.map((one) => (one.includes("since_expired") && this.expiryWarning) || one),
      breaks,
    });
  }

  /**
   * Records warnings and recording gaps, and reports the new ones.
   *
   * @param {Partial<SearchNotes>} notes
   */
  note({ warnings = [], breaks = [] }) {
    for (const sentence of [...warnings, ...breaks]) {
      if (!this.notes.warnings.includes(sentence) && !this.notes.breaks.includes(sentence)) {
        this.#report?.(sentence);
      }
    }
    this.notes.breaks = [...new Set([...this.notes.breaks, ...breaks])];
    this.notes.warnings = [...new Set([...this.notes.warnings, ...warnings])];
  }

  /**
   * Throws a `TypeError` if the caller requested a single page. Reads that can only be verified as a whole call this.
   *
   * @param {string} what names the read in the error message
   */
  requireWhole(what) {
    if (this.onePage) {
      throw new TypeError(`${what} is checked as a whole, and has no cursor: iterate over it, or pass verify: false`);
    }
  }
}

/**
 * Wraps a paginated read in a `Listing`, which can be iterated as a whole or fetched one page at a time.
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
  whole.notes = listing; // The read then stores its warnings directly in the listing's properties.
  return listing;
}
