// The recent corrections and deletions on the overview. The server chooses them, and a receipt proves each one.

import { html, nothing } from "./lit/lit-html.js";
import { address, recordAddress } from "./page.js";
import { grid, PROOF_COLUMN, stored, time } from "./parts.js";
import { inTurn, proveListed } from "./proofs.js";
import { authorOf, naming, revisionOf, tablesOf } from "./revisions.js";
import { explained, isoOf } from "./text.js";

/**
 * @typedef {{kind: string, sequence_number: number, timestamp: number, author: string}} ListedEvent
 * @typedef {{changes: {key: string, ledger_id: string, events: ListedEvent[]}[], cursor: string | null}} DiffPage
 * @typedef {import("./revisions.js").Revision} Revision
 */

const SHOWN = 8;
const TABLES_MAX = 20;

/** Of each kind in each table, so that everyday changes do not hide a rare one. */
const SHOWN_OF_KIND = 2;

/** The periods to try, in hours. Each costs one request, and a table with more changes than one answer holds gets no longer one. */
const PERIODS = [1, 7 * 24, Infinity];

/** @type {(one: Revision, other: Revision) => number} */
const newestFirst = (one, other) => Number(other.timestamp) - Number(one.timestamp);

export class Corrections {
  /** @type {import("./proofs.js").Checked[] | undefined} */
  #shown;
  #problem = "";
  #partial = false;
  #page;

  /**
   * @param {import("./page.js").Page} page
   * @param {number} now the server's time
   */
  constructor(page, now) {
    this.#page = page;
    this.#load(now)
      .catch((error) => {
        this.#problem = explained(error);
      })
      .then(page.redraw);
  }

  /** @param {number} now */
  async #load(now) {
    const page = this.#page;
    const tables = (await tablesOf(page)).filter(({ policy }) => policy === "versioned");
    this.#partial = tables.length > TABLES_MAX;
    const found = await Promise.all(
      tables.slice(0, TABLES_MAX).map(({ name }) => inTurn(() => this.#newestIn(name, now))),
    );
    const named = await naming(page);
    this.#shown = await Promise.all(
      found
        .flat()
        .sort(newestFirst)
        .slice(0, SHOWN)
        .map((one) => proveListed(page, named(one))),
    );
  }

  /**
   * @param {string} table
   * @param {number} now
   */
  async #newestIn(table, now) {
    const { db, signal } = this.#page;
    /** @type {Map<string, Revision>} */
    const found = new Map();
    for (const hours of PERIODS) {
      const query = {
        table,
        from: hours < Infinity ? isoOf(now - hours * 3600e6) : undefined,
        kind: "changed,deleted",
        keys_only: true,
        encoding: "base64",
        limit: 250,
      };
      /** @type {DiffPage} */
      const { changes, cursor } = await db.request("diff", { query, signal });
      for (const { key, ledger_id: ledger, events } of changes) {
        for (const event of events.filter(({ kind }) => kind === "changed" || kind === "deleted")) {
          found.set(key + event.kind, {
            ...revisionOf({ ...event, table, key }, ledger),
            deleted: event.kind === "deleted",
          });
        }
      }
      if (cursor) {
        this.#partial = true;
        break;
      }
    }
    const all = [...found.values()].sort(newestFirst);
    return [true, false].flatMap((deleted) => all.filter((one) => one.deleted === deleted).slice(0, SHOWN_OF_KIND));
  }

  view() {
    const rows = this.#shown?.map(
      ({ revision, check }) => html`<tr>
        <td class="tight">${check.sign()}</td>
        <th scope="row"><a href=${recordAddress(revision)}>${stored(revision.key, 60)}</a></th>
        <td><span class="tag ${revision.deleted ? "bad" : "warn"}">${revision.deleted ? "Deleted" : "Changed"}</span></td>
        <td>${authorOf(revision)}</td>
        <td class="soft">${time(revision.timestamp ?? 0)}</td>
        <td><a href=${address("changes", { table: revision.table })}>All changes of ${stored(revision.table, 40)}</a></td>
      </tr>`,
    );
    const scope = this.#partial
      ? "The server has searched only a part. The page Changes of a table has all."
      : "The newest of each table, as the server lists them.";
    return html`<section class="card" aria-labelledby="corrections" aria-busy=${!rows && !this.#problem}>
      <div><h2 id="corrections">Recent corrections and deletions</h2><p class="soft">${this.#problem || scope}</p></div>
      ${rows?.length === 0 ? html`<p class="empty">None was found.</p>` : nothing}
      ${rows?.length ? grid("Table of the corrections", [PROOF_COLUMN, "Record", "What", "By", "When", "Table"], rows) : nothing}
    </section>`;
  }
}
