// Defines `Revision`, one write of a record as pages display it, and fetches and renders authors, tables and legal
// holds.

import { parseAuthor, quotedIfUnusual } from "./client/verifier/author.js";
import { base64 } from "./client/verifier/bytes.js";
import { html, nothing } from "./lit/lit-html.js";
import { icon, stored } from "./parts.js";
import { counted } from "./text.js";

/**
 * One write of a record, as pages display it. Undefined properties are not displayed.
 * @typedef {object} Revision
 * @property {string} table
 * @property {Uint8Array} key
 * @property {number} sequence
 * @property {boolean} deleted
 * @property {Uint8Array | null} [value] null if the value is deleted, erased or withheld
 * @property {boolean} [withheld] whether the value is missing without a proved erasure
 * @property {string} author the principal's id, optionally with an end user; empty if no author is recorded
 * @property {string} [authorName]
 * @property {number} [timestamp]
 * @property {number} [height]
 * @property {number} [expiresAt] undefined only if the value never expires
 * @property {string} [ledger]
 */

/**
 * An entry as the `ledger/` routes list it, with its key in base64.
 * @typedef {{key: string, table: string, kind?: string, sequence_number: number, height?: number, timestamp?: number,
 *     author?: string}} Listed
 */

/**
 * @typedef {{name: string, policy: string, erasable: boolean, proved?: boolean, keep?: string, erase_after?: string,
 *   entries?: number, entries_estimated?: boolean}} Table
 * @typedef {{ledger_id: string, height: number, cut?: string, entries: number, tables: Table[]}} Tables
 * @typedef {{name: string, table: string, prefix: Uint8Array, reason: string, timestamp: number}} Hold
 */

/**
 * @param {Listed} listed
 * @param {string} ledger
 * @returns {Revision}
 */
export function revisionOf({ table, key, sequence_number: sequence, kind, author = "", timestamp, height }, ledger) {
  return { table, key: base64(key, "a key"), sequence, deleted: kind === "delete", author, timestamp, height, ledger };
}

/**
 * Converts an entry that the client has read to a `Revision`.
 * @param {import("./client/index.js").Entry} entry
 * @param {boolean} readable whether the user may read the entry's value
 * @returns {Revision}
 */
export function revisionOfEntry(entry, readable) {
  const { table, key, sequence, deleted, author = "", timestamp, height, expiresAt, ledgerId: ledger } = entry;
  const value = readable ? entry.value : undefined;
  const withheld = readable && entry.state === "withheld";
  return { table, key, sequence, deleted, value, withheld, author, timestamp, height, expiresAt, ledger };
}

/** @type {WeakMap<import("./page.js").Page, Promise<{principals: {id: string | null, name: string | null}[]}>>} */
const listedNames = new WeakMap();

/**
 * Returns the principals' names by id, as the server reports them without proof. Auditors get all names, and other
 * users only their own.
 * @param {import("./page.js").Page} page
 */
export async function principalsOf(page) {
  const { db, user, signal } = page;
  const own = { principals: [{ id: user.who.principal, name: user.who.name }] };
  const listed =
    listedNames.get(page) ?? (user.audits ? db.request("auth/principals", { signal }) : Promise.resolve(own));
  listedNames.set(page, listed);
  const { principals } = await listed;
  return new Map(principals.flatMap(({ id, name }) => (id && name ? [[id, name]] : [])));
}

/**
 * Returns a function that copies a revision and adds its author's unverified name.
 * @param {import("./page.js").Page} page
 */
export async function naming(page) {
  const names = await principalsOf(page);
  return (/** @type {Revision} */ revision) => ({
    ...revision,
    authorName: names.get(parseAuthor(revision.author).principal),
  });
}

/** @param {Pick<Revision, "author" | "authorName">} revision */
export function authorOf({ author, authorName }) {
  const { principal, onBehalfOf, reference } = parseAuthor(author);
  if (onBehalfOf) {
    /** @type {unknown} */
    const through = principal ? authorOf({ author: principal, authorName }) : "an unnamed program";
    const why = reference ? html`, reference ${stored(quotedIfUnusual(reference))}` : nothing;
    return onBehalfOf === principal
      ? html`${through}${why}`
      : html`<span title="The end user, as reported by the application.">${stored(quotedIfUnusual(onBehalfOf))}, through ${through}${why}</span>`;
  }
  if (authorName !== undefined) {
    return stored(authorName);
  }
  return author
    ? html`<span title="Auditors see the name of this user.">user ${stored(author)}</span>`
    : html`<span class="soft">not recorded</span>`;
}

/** @param {Pick<Revision, "author" | "authorName">} revision */
export function authorText({ author, authorName }) {
  const { principal, onBehalfOf, reference } = parseAuthor(author);
  const writer = authorName ?? principal;
  const why = reference ? `, reference ${quotedIfUnusual(reference)}` : "";
  return onBehalfOf && onBehalfOf !== principal
    ? `${quotedIfUnusual(onBehalfOf)}, through ${writer || "an unnamed program"}${why}`
    : writer + why;
}

/** @param {Pick<Revision, "author" | "authorName">} revision */
export const byAuthor = (revision) => (revision.author ? html`by ${authorOf(revision)}` : nothing);

/**
 * Fetches the tables that the user may see, excluding system tables.
 * @param {import("./page.js").Page} page
 * @param {{sizes?: boolean}} [query]
 */
export async function tablesOf({ db, user, signal }, query) {
  /** @type {Tables} */
  const { tables } = await db.request("tables", { query, signal });
  return tables.filter(({ name }) => user.sees(name) && !name.startsWith("_"));
}

/**
 * Fetches a table's description, or throws if the table does not exist or the user may not see it. The server does not
 * list system tables, so those get a default description.
 * @param {import("./page.js").Page} page
 * @param {string} name
 * @returns {Promise<Table>}
 */
export async function tableNamed({ db, user, signal }, name) {
  if (!user.sees(name)) {
    throw new Error(`your role does not include the table ${name}: ask the administrator for the reader role`);
  }
  /** @type {Tables} */
  const { tables } = await db.request("tables", { signal });
  const table = tables.find((one) => one.name === name);
  if (!table && !name.startsWith("_")) {
    throw new Error(`there is no table with the name ${name}`);
  }
  return table ?? { name, policy: "versioned", erasable: false };
}

/**
 * Fetches the legal holds that are in effect. Returns none unless the user is an auditor or admin.
 * @param {import("./page.js").Page} page
 * @returns {Promise<Hold[]>}
 */
export async function holdsOf({ db, user, signal }) {
  /** @type {{holds: (Omit<Hold, "prefix"> & {prefix: string, encoding: string})[]}} */
  const { holds } = user.audits ? await db.request("holds", { signal }) : { holds: [] };
  return holds.map((hold) => ({
    ...hold,
    prefix: hold.encoding === "base64" ? base64(hold.prefix, "a prefix") : new TextEncoder().encode(hold.prefix),
  }));
}

/**
 * Spells out a period, such as "10 years" for "10y".
 * @param {string} period
 */
export function inWords(period) {
  const unit = { y: "year", d: "day", h: "hour", s: "second" }[period.slice(-1)];
  return unit ? counted(Number.parseInt(period, 10), unit) : period;
}

/**
 * Renders a table's settings and its number of legal holds as tags.
 * @param {Table} table
 * @param {Hold[]} holds
 */
export function rulesOf({ name, policy, erasable, proved, keep, erase_after }, holds) {
  const held = holds.filter(({ table }) => table === name).length;
  const rules = [
    policy === "versioned" ? "Versioned" : "Write-once",
    proved && "Can prove completeness",
    keep && `Kept for ${inWords(keep)}`,
    erase_after ? `Erased after ${inWords(erase_after)}` : erasable && "Erasable",
  ];
  return html`${rules.map((rule) => (rule ? html`<span class="tag">${rule}</span>` : nothing))}
    ${held > 0 ? html`<span class="tag">${icon("lock")}${counted(held, "legal hold")}</span>` : nothing}`;
}
