// The chart of how much was written lately. It asks how many entries there were at the edges of its bars, which costs the same
// in a ledger of any size.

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

/** @param {number} start of a bar, which is an hour off beyond a change to summer time */
const middayOf = (start) => dayOf(start + 12 * 60 * MINUTE);

/** `step` is the length of a bar in microseconds. */
const SPANS = [
  { name: "hour", words: "Hour", bars: 30, step: 2 * MINUTE, label: clockOf },
  { name: "day", words: "Day", bars: 24, step: 60 * MINUTE, label: clockOf },
  { name: "month", words: "Month", bars: 30, step: 24 * 60 * MINUTE, label: middayOf },
];

export class Chart {
  /** @type {{start: number, count: number}[]} */
  #bars = [];
  /** @type {Map<number, number>} How many entries there were just before a time. */
  #before = new Map();
  #span = SPANS[0];
  #page;
  #skew;

  /**
   * @param {import("./page.js").Page} page
   * @param {number} now the server's time
   */
  constructor(page, now) {
    this.#page = page;
    this.#skew = now - Date.now() * 1000;
  }

  /** @param {number} [micros] default: now */
  async #entriesBefore(micros) {
    const at = micros === undefined ? undefined : isoOf(micros - 1).replace("Z", "999Z");
    /** @type {import("./revisions.js").Tables | undefined} The server refuses a time before its first block. */
    const then = await inTurn(() =>
      unless([400, 404], this.#page.db.request("tables", { query: { at }, signal: this.#page.signal })),
    );
    return then?.entries ?? 0;
  }

  async update() {
    const now = Math.floor((Date.now() * 1000 + this.#skew) / 1000) * 1000;
    if (this.#bars.length === 0) {
      // The default is the hour if it has all writes of the day, and the month if the day has hardly any of the month's.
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
