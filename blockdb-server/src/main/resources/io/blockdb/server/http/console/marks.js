// The mark beside a record or a list. It says what this browser has checked, and with whose key.

import { UnprovedError } from "./client/index.js";
import { saveEvidence } from "./evidence.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { action, icon, notice, saveButton } from "./parts.js";
import { explained } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {keyof typeof LOOKS} State
 * @typedef {object} Verdict
 * @property {State} state
 * @property {string} label a few words
 * @property {string[]} [checked] what the browser has checked
 * @property {string[]} [open] what it has not checked
 * @property {string} [problem]
 * @property {{name: string, text: string}} [proof] a file that anybody can check
 */

/** From best to worst. Only `proved` is green. */
const LOOKS = /** @type {const} */ ({
  proved: ["good", "check"],
  partly: ["info", "dash"],
  unchecked: ["info", "dash"],
  outdated: ["warn", "alert"],
  checking: ["info", "dots"],
  failed: ["bad", "cross"],
});

/** A valid proof says something else than the screen. */
export class Mismatch extends Error {}

/**
 * @template {Verdict} V
 * @param {V[]} verdicts at least one
 */
export function worstOf(verdicts) {
  const order = Object.keys(LOOKS);
  return verdicts.reduce((worst, one) => (order.indexOf(one.state) > order.indexOf(worst.state) ? one : worst));
}

/** A check that runs in the background, and redraws the page when it ends. */
export class Check {
  /** @type {Verdict} */
  verdict = { state: "checking", label: "Checking…" };
  /** @type {import("./trust.js").Trust | undefined} */
  #trust;
  #page;

  /**
   * @param {Page} page
   * @param {(trust: import("./trust.js").Trust) => Promise<Verdict>} prove
   */
  constructor(page, prove) {
    this.#page = page;
    /** Never fails. */
    this.done = page
      .trust()
      .then((trust) => {
        this.#trust = trust;
        return prove(trust);
      })
      .catch(
        /** @returns {Verdict} */ (error) =>
          error instanceof UnprovedError || error instanceof Mismatch
            ? { state: "failed", label: "The proof does not match", problem: explained(error) }
            : { state: "unchecked", label: "Could not be checked", problem: explained(error) },
      )
      .then((verdict) => {
        this.verdict = verdict;
        page.redraw();
        return verdict;
      });
  }

  /** The mark with its words. */
  mark() {
    const [tone, sign] = LOOKS[this.verdict.state];
    return html`<button type="button" class="mark ${tone}" data-state=${this.verdict.state} aria-haspopup="dialog"
      @click=${() => this.#explain()}>
      <span class="disc">${icon(sign)}</span>${this.#label()}
    </button>`;
  }

  /** The mark of one row. */
  sign() {
    const [tone, sign] = LOOKS[this.verdict.state];
    return html`<button type="button" class="mark alone ${tone}" data-state=${this.verdict.state} aria-haspopup="dialog"
      aria-label=${this.#label()} title=${this.#label()} @click=${() => this.#explain()}>
      <span class="disc">${icon(sign)}</span>
    </button>`;
  }

  #label() {
    const { state, label } = this.verdict;
    const whose = this.#trust?.pinned ? "your pinned key" : "the server’s key";
    return state === "proved" || state === "partly" ? `${label} · by ${whose}` : label;
  }

  async #explain() {
    const { state, label, checked = [], open = [], problem, proof } = await this.done;
    const trust = this.#trust;
    if (this.#page.signal.aborted) {
      return;
    }
    /** @type {(title: string, points: string[], tone: string, sign: import("./parts.js").Icon) => unknown} */
    const section = (title, points, tone, sign) =>
      points.length === 0
        ? nothing
        : html`<section class=${tone}><h3>${title}</h3>
            <ul class="points">${points.map((point) => html`<li>${icon(sign)}<span>${point}</span></li>`)}</ul>
          </section>`;
    this.#page.dialog(
      label,
      html`${problem ? notice(state === "failed" ? "bad" : "warn", problem) : nothing}
        ${state === "failed" ? html`<p>Do not rely on what this page shows. Tell the owner of the database.</p>` : nothing}
        ${section("This browser has checked", checked, "good", "check")} ${section("Not checked", open, "info", "dash")}
        ${trust && (checked.length > 0 || state === "failed") ? whoseKey(trust) : nothing}
        ${
          proof && trust
            ? html`<p class="row">
                ${saveButton("Save the receipt", proof.name, () => [proof.text])}
                ${saveButton("Save the key", "blockdb.vkey", () => [trust.keys])}
              </p>`
            : nothing
        }`,
    );
  }
}

/** @param {string[]} fingerprints */
export function fingerprintList(fingerprints) {
  const list = html`<ul class="fingerprints">${fingerprints.map((one) => html`<li><code>${one}</code></li>`)}</ul>`;
  return fingerprints.length > 3
    ? html`<details><summary>${fingerprints.length} keys</summary>${list}</details>`
    : list;
}

/** @param {import("./trust.js").Trust} trust */
function whoseKey({ fingerprints, pinned }) {
  const whose = pinned
    ? html`With the key that you have <a href=${address("trust")}>pinned</a>.`
    : html`With the key that this server has given. A dishonest server could give another one.
        <a href=${address("trust")}>Pin the owner’s key</a> to rule that out.`;
  return html`<section><h3>With whose key</h3><p>${whose}</p>${fingerprintList(fingerprints)}</section>`;
}

/**
 * The mark of something that no proof covers.
 *
 * @param {Page} page
 * @param {string} why
 */
export function serversWord(page, why) {
  return new Check(page, async () => ({ state: "unchecked", label: "The server’s word", open: [why] }));
}

/**
 * The button that saves an evidence file. BlockDB's own tables have none.
 *
 * @param {Page} page
 * @param {{table: string, key?: Uint8Array, prefix?: string}} selection
 */
export function evidenceButton(page, selection) {
  const save = async () => saveEvidence((await page.trust()).receipts, selection);
  return selection.table.startsWith("_")
    ? undefined
    : action(page, "Save evidence", save, { sign: "save", primary: true });
}
