// The most recent entries of the audit trail, shown on the Overview page. The change stream serves only as a signal to
// query them again.

import { activityRow } from "./activity-list.js";
import { fetchChanges } from "./change-export.js";
import { repeat } from "./lit/directives/repeat.js";
import { html, nothing } from "./lit/lit-html.js";
import { address, recordAddress } from "./page.js";
import { stored, time } from "./parts.js";
import { byAuthor } from "./revisions.js";
import { capital, explained } from "./text.js";

const SHOWN = 6;

/** The minimum interval between two updates of the list, in milliseconds. */
const PAUSE = 2000;

/**
 * Returns a string that identifies a change, so that its row can be reused across updates.
 * @param {import("./activity-list.js").Change} change
 */
const placeOf = ({ ledger, kind, events }) => `${ledger} ${events[0].sequence} ${kind}`;

export class Latest {
  /** @type {import("./activity-list.js").ActivityRow[] | undefined} */
  #shown;
  #stale = false;
  #updating = false;
  #paused = false;
  #problem = "";
  /**
   * Cancels the subscription to the change stream.
   * @type {AbortController | undefined}
   */
  #feed;
  #page;
  #also;

  /**
   * @param {import("./page.js").Page} page
   * @param {() => Promise<void>} also a further update to run whenever the list is refreshed
   */
  constructor(page, also) {
    this.#page = page;
    this.#also = also;
    // A browser allows only a few connections to each server, so a hidden tab closes its change stream.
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
      // Open the change stream before reading the list, so that no write is missed in between. If the stream cannot be
      // opened, the list is still shown.
      const feed = db.watch({ table: "*", values: false, signal });
      await feed.catch(() => {});
      this.#update();
      for await (const _ of await feed) {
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
    this.#stale = true;
    if (this.#updating) {
      return;
    }
    this.#updating = true;
    while (this.#stale && !this.#paused && !this.#page.signal.aborted) {
      this.#stale = false;
      await Promise.all([this.#read(), this.#shown && this.#also()]).catch((error) => {
        this.#problem = explained(error);
      });
      this.#page.redraw();
      await new Promise((resolve) => setTimeout(resolve, PAUSE));
    }
    this.#updating = false;
  }

  async #read() {
    const page = this.#page;
    const known = new Map(this.#shown?.map((row) => [placeOf(row.change), row]));
    const question = { keysOnly: true, hideBookkeeping: true, pageSize: SHOWN };
    const { changes } = await fetchChanges(page, "activity", question);
    this.#shown = await Promise.all(changes.map((one) => known.get(placeOf(one)) ?? activityRow(page, one, false)));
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
      ({ change }) => placeOf(change),
      ({ change, step, check }) => html`<li>
        ${check.sign()}
        <div>
          <a href=${recordAddress(change)}>${stored(change.key, 80)}</a>
          <p class="soft">
            ${capital(step.kind)} in ${stored(change.table)} ${byAuthor(step)} · ${time(step.timestamp)}
          </p>
        </div>
      </li>`,
    );
    return html`<section class="card" aria-labelledby="latest" aria-busy=${!this.#shown && !stopped}>
      <div class="title">
        <div class="row"><h2 id="latest">Latest activity</h2>${stopped || !this.#shown ? nothing : html`<span class="tag live">live</span>`}</div>
        <button type="button" class="plain" @click=${toggle}>${stopped ? "Resume" : "Pause"}</button>
      </div>
      ${this.#problem ? html`<p class="soft">The list has stopped. ${this.#problem}</p>` : nothing}
      ${this.#shown?.length === 0 ? html`<p class="empty">Nothing that you may see was written lately.</p>` : nothing}
      <ul class="latest">${rows}</ul>
      <p class="row controls">
        <a class="button" href=${address("activity")}>All activity</a>
        <a class="button" href=${address("activity", { kind: "edited" })}>Corrections and deletions</a>
      </p>
    </section>`;
  }
}
