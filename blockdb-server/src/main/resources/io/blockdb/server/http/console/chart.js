// The bar chart of recent writes. It queries the ledger's entry count at each bar's boundaries, so its cost does not
// depend on the ledger's size.

import { html, nothing, svg } from "./lit/lit-html.js";
import { address } from "./page.js";
import { inTurn } from "./proofs.js";
import { unless } from "./server.js";
import { counted, dayOf, digits, isoOf } from "./text.js";
import { localTime, microsOf, momentOf } from "./zone.js";

const MINUTE = 60_000_000;
const FEW_ENTRIES = 20;

/** @param {number} micros */
const clockOf = (micros) => localTime(micros).clock.slice(0, 5);

/**
 * Formats the date of a one-day bar. It uses the bar's midpoint, because the start is an hour off across a change to or
 * from summer time.
 * @param {number} start the start of the bar, in microseconds since the Unix epoch
 */
const middayOf = (start) => dayOf(start + 12 * 60 * MINUTE);

/** The periods that the chart can show. `step` is the duration of one bar, in microseconds. */
const SPANS = [
  { name: "hour", words: "Hour", bars: 30, step: 2 * MINUTE, label: clockOf },
  { name: "day", words: "Day", bars: 24, step: 60 * MINUTE, label: clockOf },
  { name: "month", words: "Month", bars: 30, step: 24 * 60 * MINUTE, label: middayOf },
];

export class Chart {
  /** @type {{start: number, count: number}[]} */
  #bars = [];
  /**
   * Caches the entry count just before each bar's start time, which is in microseconds since the Unix epoch.
   * @type {Map<number, number>}
   */
  #before = new Map();
  #span = SPANS[0];
  #page;
  #skew;

  /**
   * @param {import("./page.js").Page} page
   * @param {number} now the server's time, in microseconds since the Unix epoch
   */
  constructor(page, now) {
    this.#page = page;
    this.#skew = now - Date.now() * 1000;
  }

  /**
   * Returns the number of entries that were written before a time.
   * @param {number} [micros] microseconds since the Unix epoch. Default: now
   */
  async #entriesBefore(micros) {
    const at = micros === undefined ? undefined : isoOf(micros - 1).replace("Z", "999Z");
    /**
     * Undefined for a time before the first block, which the server rejects.
     * @type {import("./revisions.js").Tables | undefined}
     */
    const then = await inTurn(() =>
      unless([400, 404], this.#page.db.request("tables", { query: { at }, signal: this.#page.signal })),
    );
    return then?.entries ?? 0;
  }

  async update() {
    const now = Math.floor((Date.now() * 1000 + this.#skew) / 1000) * 1000;
    if (this.#bars.length === 0) {
      // Choose the default period: the month if the last day has hardly any of the month's writes, the hour if it has
      // all of the day's writes, and otherwise the day.
      const [all, hour, day, month] = await Promise.all(
        [undefined, ...SPANS].map((span) => this.#entriesBefore(span && now - span.bars * span.step)),
      );
      const usual = all - day < Math.min(FEW_ENTRIES, day - month) ? 2 : hour === day ? 0 : 1;
      this.#span = SPANS.find(({ name }) => name === this.#page.params.get("span")) ?? SPANS[usual];
    }
    const { bars, step } = this.#span;
    const last = now - ((now - microsOf(momentOf(localTime(now).day, "00:00:00"))) % step);
    const starts = Array.from({ length: bars }, (_, i) => last - (bars - 1 - i) * step);
    const edges = await Promise.all([
      ...starts.map((start) => this.#before.get(start) ?? this.#entriesBefore(start)),
      this.#entriesBefore(),
    ]);
    this.#before = new Map(starts.map((start, i) => [start, edges[i]]));
    this.#bars = starts.map((start, i) => ({ start, count: Math.max(0, edges[i + 1] - edges[i]) }));
  }

  view() {
    const [bars, span] = [this.#bars, this.#span];
    const most = Math.max(1, ...bars.map(({ count }) => count));
    const total = `${counted(
      bars.reduce((sum, { count }) => sum + count, 0),
      "entry",
      "entries",
    )} in the last ${span.name}`;
    const width = 100 / bars.length;
    const drawn = bars.map(({ start, count }, i) => {
      const height = count === 0 ? 1.5 : Math.max(4, (100 * count) / most);
      const [x, y] = [(i + 0.12) * width, 100 - height];
      return svg`<rect class=${count === 0 ? "none" : ""} x="${x}%" y="${y}%" width="${0.76 * width}%" height="${height}%" rx="2">
        <title>${span.label(start)}: ${counted(count, "entry", "entries")}</title></rect>`;
    });
    return html`<section class="card" aria-labelledby="activity">
      <div class="title">
        <div><h2 id="activity">Writes</h2><p class="soft">${bars.length > 0 ? total : "No figures yet"}</p></div>
        <nav class="switch" aria-label="Period of the chart">
          ${SPANS.map(({ name, words }) => {
            const current = name === span.name && bars.length > 0 ? "true" : nothing;
            return html`<a href=${address("", { span: name })} aria-current=${current}>${words}</a>`;
          })}
        </nav>
      </div>
      <div class="chart">
        <span class="most" aria-hidden="true">${digits(most)}</span>
        <svg role="img" aria-label="${total}, at most ${digits(most)} in one bar">${drawn}</svg>
        <p class="axis" aria-hidden="true">
          ${[bars[0], bars[bars.length / 2]].map((bar) => html`<span>${bar && span.label(bar.start)}</span>`)}
          <span>now</span>
        </p>
      </div>
    </section>`;
  }
}
