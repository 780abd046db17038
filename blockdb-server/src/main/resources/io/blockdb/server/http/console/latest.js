// The newest writes. The live feed only says which ledger to ask again, because its events lack the author.

import { repeat } from "./lit/directives/repeat.js";
import { html, nothing } from "./lit/lit-html.js";
import { recordAddress } from "./page.js";
import { stored, time } from "./parts.js";
import { proveListed } from "./proofs.js";
import { byAuthor, naming, revisionOf } from "./revisions.js";
import { explained } from "./text.js";

/** @typedef {import("./revisions.js").Revision} Revision */

const SHOWN = 6;

/** The least time between two updates, in milliseconds. */
const PAUSE = 2000;

/** @param {Revision} revision */
const placeOf = ({ ledger, sequence }) => `${ledger} ${sequence}`;

export class Latest {
  /** @type {import("./proofs.js").Checked[] | undefined} */
  #shown;
  /** @type {Set<string | undefined>} The ledgers that have something new. */
  #changed = new Set();
  #updating = false;
  #paused = false;
  #problem = "";
  /** @type {AbortController | undefined} */
  #feed;
  #page;
  #also;

  /**
   * @param {import("./page.js").Page} page
   * @param {() => Promise<void>} also is updated together with the writes
   */
  constructor(page, also) {
    this.#page = page;
    this.#also = also;
    // A browser has few connections to a server, so a tab that nobody looks at keeps none.
    document.addEventListener("visibilitychange", () => this.#follow(), { signal: page.signal });
    this.#follow();
  }

  async #follow() {
    const { db, redraw } = this.#page;
    this.#feed?.abort();
    if (this.#paused || document.hidden) {
      return;
    }
    this.#feed = new AbortController();
    const signal = AbortSignal.any([this.#feed.signal, this.#page.signal]);
    this.#problem = "";
    try {
      // First the feed, so that nothing falls between the list and it. Without a feed, the list is still shown.
      const feed = db.watch({ table: "*", values: false, signal });
      await feed.catch(() => {});
      /** @type {{checkpoints: {ledger_id: string}[]}} */
      const { checkpoints } = await db.request("ledger/checkpoints", { signal });
      this.#changed = new Set(checkpoints.map(({ ledger_id }) => ledger_id));
      this.#update();
      for await (const { ledgerId } of await feed) {
        this.#changed.add(ledgerId);
        this.#update();
      }
    } catch (error) {
      if (!signal.aborted) {
        this.#problem = explained(error);
        redraw();
      }
    }
  }

  async #update() {
    if (this.#updating) {
      return;
    }
    this.#updating = true;
    while (this.#changed.size > 0 && !this.#paused && !this.#page.signal.aborted) {
      const ledgers = [...this.#changed];
      this.#changed.clear();
      await Promise.all([this.#read(ledgers), this.#shown && this.#also()]).catch((error) => {
        this.#problem = explained(error);
      });
      this.#page.redraw();
      await new Promise((resolve) => setTimeout(resolve, PAUSE));
    }
    this.#updating = false;
  }

  /** @param {(string | undefined)[]} ledgers */
  async #read(ledgers) {
    const page = this.#page;
    const named = await naming(page);
    const known = new Map(this.#shown?.map((one) => [placeOf(one.revision), one]));
    const all = new Map(this.#shown?.map(({ revision }) => [placeOf(revision), revision]));
    for (const ledger of ledgers) {
      /** @type {{ledger_id: string, entries: import("./revisions.js").Listed[]}} */
      const recent = await page.db.request("ledger/recent", {
        query: { ledger, limit: SHOWN, encoding: "base64" },
        signal: page.signal,
      });
      for (const revision of recent.entries.map((entry) => named(revisionOf(entry, recent.ledger_id)))) {
        all.set(placeOf(revision), revision);
      }
    }
    const newest = [...all.values()]
      .sort((one, other) => Number(other.timestamp) - Number(one.timestamp) || other.sequence - one.sequence)
      .slice(0, SHOWN);
    this.#shown = await Promise.all(newest.map((one) => known.get(placeOf(one)) ?? proveListed(page, one)));
  }

  view() {
    const stopped = this.#paused || this.#problem !== "";
    const toggle = () => {
      this.#paused = !stopped;
      this.#follow();
      this.#page.redraw();
    };
    const rows = repeat(
      this.#shown ?? [],
      ({ revision }) => placeOf(revision),
      ({ revision, check }) => html`<li>
        ${check.sign()}
        <div>
          <a href=${recordAddress(revision)}>${stored(revision.key, 80)}</a>
          <p class="soft">
            ${revision.deleted ? "Deleted from" : "Written to"} ${stored(revision.table)} ${byAuthor(revision)}
            · ${time(revision.timestamp ?? 0)}
          </p>
        </div>
      </li>`,
    );
    return html`<section class="card" aria-labelledby="latest" aria-busy=${!this.#shown && !stopped}>
      <div class="title">
        <div class="row"><h2 id="latest">Latest writes</h2>${stopped || !this.#shown ? nothing : html`<span class="tag live">live</span>`}</div>
        <button type="button" class="plain" @click=${toggle}>${stopped ? "Resume" : "Pause"}</button>
      </div>
      ${this.#problem ? html`<p class="soft">The list has stopped. ${this.#problem}</p>` : nothing}
      ${this.#shown?.length === 0 ? html`<p class="empty">Nothing that you may see was written lately.</p>` : nothing}
      <ul class="latest">${rows}</ul>
    </section>`;
  }
}
