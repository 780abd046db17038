// Marks: the proof status badges beside records and lists. A mark says what this browser has verified, and with which
// public key.

import { UnprovedError } from "./client/index.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { action, icon, notice, saveButton } from "./parts.js";
import { explained } from "./text.js";
import { pin } from "./trust.js";

/**
 * A `Finding` is the result of a check, which a mark displays.
 * @typedef {import("./page.js").Page} Page
 * @typedef {keyof typeof LOOKS} State
 * @typedef {object} Finding
 * @property {State} state
 * @property {string} label the few words shown on the mark
 * @property {string[]} [checked] sentences about what the browser has verified
 * @property {string[]} [open] sentences about what the browser has not verified
 * @property {string} [problem] why the check failed or could not run
 * @property {{name: string, text: string}} [proof] a receipt that the user can save, and that anybody can check
 */

/**
 * The colour class and icon of each proof status, ordered from best to worst. Only `proved` is green, and only with a
 * pinned key.
 */
const LOOKS = /** @type {const} */ ({
  proved: ["good", "check"],
  shards: ["info", "check"],
  partly: ["info", "dash"],
  unchecked: ["info", "dash"],
  checking: ["info", "dots"],
  failed: ["bad", "cross"],
});

/** Thrown when an entry that the server listed has no proof, or is contradicted by its proof. */
export class Mismatch extends Error {}

/**
 * Returns the finding with the worst proof status, or the first of several equally bad ones.
 * @template {Finding} V
 * @param {V[]} findings must not be empty
 */
export function worstOf(findings) {
  const order = Object.keys(LOOKS);
  return findings.reduce((worst, one) => (order.indexOf(one.state) > order.indexOf(worst.state) ? one : worst));
}

/** A check that runs in the background, and redraws the page when it ends. */
export class Check {
  /** @type {Finding} */
  finding = { state: "checking", label: "Checking…" };
  /** @type {import("./trust.js").Trust | undefined} */
  #trust;
  #page;

  /**
   * @param {Page} page
   * @param {(trust: import("./trust.js").Trust) => Promise<Finding>} prove
   */
  constructor(page, prove) {
    this.#page = page;
    /** Resolves to the final finding. It never rejects, because an error becomes a finding too. */
    this.done = page
      .trust()
      .then((trust) => {
        this.#trust = trust;
        return prove(trust);
      })
      .catch(
        /** @returns {Finding} */ (error) =>
          error instanceof UnprovedError || error instanceof Mismatch
            ? { state: "failed", label: "The proof does not match", problem: explained(error) }
            : { state: "unchecked", label: "Could not be checked", problem: explained(error) },
      )
      .then((finding) => {
        this.finding = finding;
        page.redraw();
        return finding;
      });
  }

  /** The proof status that the mark shows. "proved" becomes "unpinned" if the server itself supplied the public key. */
  get state() {
    return this.finding.state === "proved" && this.#isUnpinned() ? "unpinned" : this.finding.state;
  }

  /**
   * Returns whether the finding claims a successful verification that relies on a public key supplied by the server.
   */
  #isUnpinned() {
    return !this.#trust?.pinned && ["proved", "shards", "partly"].includes(this.finding.state);
  }

  /** @returns {readonly [string, import("./parts.js").Icon]} */
  #look() {
    return this.#isUnpinned() ? ["info unpinned", "key"] : LOOKS[this.finding.state];
  }

  /** Renders the mark with its icon and label. A click opens the details. */
  mark() {
    const [tone, sign] = this.#look();
    return html`<button type="button" class="mark ${tone}" data-state=${this.state} aria-haspopup="dialog"
      @click=${() => this.#explain()}>
      <span class="disc">${icon(sign)}</span>${this.#label()}
    </button>`;
  }

  /** Renders the mark as an icon only, for use in a row of a list. */
  sign() {
    const [tone, sign] = this.#look();
    return html`<button type="button" class="mark alone ${tone}" data-state=${this.state} aria-haspopup="dialog"
      aria-label=${this.#label()} title=${this.#label()} @click=${() => this.#explain()}>
      <span class="disc">${icon(sign)}</span>
    </button>`;
  }

  #label() {
    const { state, label } = this.finding;
    if (this.#isUnpinned()) {
      return `${label} · key not pinned`;
    }
    return ["proved", "shards", "partly"].includes(state) ? `${label} · by your pinned key` : label;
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
        ${section("This browser has checked", checked, trust?.pinned ? "good" : "info", "check")} ${section("Not checked", open, "info", "dash")}
        ${trust && (checked.length > 0 || state === "failed") ? whoseKey(this.#page, trust) : nothing}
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
export const fingerprintList = (fingerprints) =>
  html`<ul class="fingerprints">${fingerprints.map((one) => html`<li><code>${one}</code></li>`)}</ul>`;

/**
 * Renders the button that pins the public keys currently in use. Callers show the keys' fingerprints beside it.
 * @param {Page} page
 * @param {import("./trust.js").Trust} trust
 */
const pinButton = (page, { keys, fingerprints }) =>
  action(page, fingerprints.length > 1 ? "Pin these keys" : "Pin this key", () => pin(keys, "").then(page.reload));

/**
 * Renders the banner for a page whose proofs are checked with the server's own public key, because none is pinned.
 * @param {Page} page
 * @param {import("./trust.js").Trust} trust
 */
export function unpinnedNotice(page, trust) {
  return html`<section class="unpinned-key" aria-label="Key">
    <div>
      <p>
        No key is pinned, so no mark is green. Proofs are checked with the key that this server supplies: compare it with the owner’s, or
        <a href=${address("trust")}>pin the owner’s key</a>.
      </p>
      ${fingerprintList(trust.fingerprints)}
    </div>
    ${pinButton(page, trust)}
  </section>`;
}

/**
 * @param {Page} page
 * @param {import("./trust.js").Trust} trust
 */
function whoseKey(page, trust) {
  const whose = trust.pinned
    ? html`With the key that you have <a href=${address("trust")}>pinned</a>.`
    : html`With the key supplied by this server. A dishonest server could supply a different key, so compare it with the owner’s.`;
  return html`<section>
    <h3>Verification key</h3><p>${whose}</p>${fingerprintList(trust.fingerprints)}
    ${trust.pinned ? nothing : html`<p>${pinButton(page, trust)}</p>`}
  </section>`;
}

/**
 * Returns a `Check` for data that no proof covers, labelled "Asserted by the server".
 * @param {Page} page
 * @param {string} why
 */
export function serversWord(page, why) {
  return new Check(page, async () => ({ state: "unchecked", label: "Asserted by the server", open: [why] }));
}
