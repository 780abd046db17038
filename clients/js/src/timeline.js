// What happens to one record in a period. A verified diff and the page of an evidence file derive their rows with it.

import { fieldChanges } from "./differences.js";

/**
 * @import { ChangedField } from "./changed-field.js"
 * @import { ChangeEvent, ChangeKind } from "./types.js"
 * @typedef {{sequence: number, value: Uint8Array | null, deleted: boolean, expiresAt?: number, timestamp?: number,
 *   author?: string}} Revision
 */

/**
 * @template E
 * @typedef {Omit<ChangeEvent, "entry"> & {entry: E}} Event
 */

const EVENTS_MAX = 100;

/**
 * It takes the revisions in their order.
 *
 * @template {Revision} E
 */
export class Timeline {
  /** @type {Event<E>[]} */
  events = [];
  /** @type {E[]} All that it had. */
  values = [];
  /** @type {number | undefined} */
  #baseSequence;
  /** @type {E | undefined} */
  #before;
  /** @type {E | undefined} */
  #current;
  /** @type {Map<Event<E>, E>} The value that each event has replaced or ended. */
  #replaced = new Map();

  /**
   * @param {E} entry a revision from before the period
   * @param {boolean} isPresent
   */
  begin(entry, isPresent) {
    this.values = isPresent ? [entry] : [];
    this.#baseSequence = entry.sequence;
    this.#before = this.values[0];
    this.#current = this.#before;
  }

  /** @param {E} entry */
  write(entry) {
    if (!entry.deleted) {
      this.expire(entry.timestamp ?? 0);
      this.values.push(entry);
    }
    this.note(entry.deleted ? "deleted" : this.#current ? "changed" : "added", entry, entry);
    this.#current = entry.deleted ? undefined : entry;
  }

  /** @param {number} time */
  expire(time) {
    if (this.#current?.expiresAt && this.#current.expiresAt <= time) {
      this.note("expired", this.#current, { timestamp: this.#current.expiresAt });
      this.#current = undefined;
    }
  }

  /**
   * @param {ChangeKind} kind
   * @param {E} entry
   * @param {{timestamp?: number, author?: string}} origin
   */
  note(kind, entry, { timestamp = 0, author = "" }) {
    const event = { kind, sequence: entry.sequence, timestamp, author, entry };
    this.events.push(event);
    if (this.#current && kind !== "erased") {
      this.#replaced.set(event, this.#current);
    }
  }

  /** @param {Event<E>} event */
  replacedBy(event) {
    return this.#replaced.get(event);
  }

  /**
   * @param {Event<E>} event
   * @param {ChangedField} field
   */
  changesField(event, field) {
    const old = this.#replaced.get(event);
    return old !== undefined && field.differs(old, event.kind === "changed" ? event.entry : undefined);
  }

  /**
   * @param {Uint8Array} key
   */
  change(key) {
    const [before, after, all] = [this.#before, this.#current, this.events];
    const last = all.filter((event) => event.kind !== "erased").at(-1);
    const isErased = !last || all.some((event) => event.kind === "erased" && event.entry === after);
    return {
      ...{ key, before, after, eventCount: all.length, baseSequence: this.#baseSequence },
      kind: isErased ? "erased" : !after ? last.kind : before ? "changed" : "added",
      previous: this.values.filter((value) => value !== before && value !== after).at(-1),
      fields: fieldChanges(before?.value, after?.value),
      events: all.slice(-EVENTS_MAX).sort((one, other) => one.timestamp - other.timestamp),
    };
  }
}
