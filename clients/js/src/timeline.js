// Derives the changes of one record in a period. Verified diffs and evidence files both use this for their rows.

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
 * Replays the revisions of one record, and derives its events and its net change over a period. The caller must pass
 * the revisions in ledger order. Times are microseconds since the Unix epoch.
 *
 * @template {Revision} E
 */
export class Timeline {
  /** @type {Event<E>[]} */
  events = [];
  /**
   * Every revision that gave the record a value during the period, including the initial one.
   *
   * @type {E[]}
   */
  values = [];
  /**
   * The sequence of the latest revision before the period, even if that is a delete or had expired.
   *
   * @type {number | undefined}
   */
  #baseSequence;
  /**
   * The record's revision at the start of the period; undefined if the record was absent.
   *
   * @type {E | undefined}
   */
  #before;
  /**
   * The record's revision after the events so far; undefined while the record is absent.
   *
   * @type {E | undefined}
   */
  #current;
  /**
   * For each update, delete or expiry, the revision whose value it replaced or removed.
   *
   * @type {Map<Event<E>, E>}
   */
  #replaced = new Map();

  /**
   * Sets the record's state at the start of the period.
   *
   * @param {E} entry a revision from before the period
   * @param {boolean} isPresent whether that revision is a put that had not expired by then
   */
  begin(entry, isPresent) {
    this.values = isPresent ? [entry] : [];
    this.#baseSequence = entry.sequence;
    this.#before = this.values[0];
    this.#current = this.#before;
  }

  /**
   * Applies a put or delete within the period.
   *
   * @param {E} entry
   */
  write(entry) {
    if (!entry.deleted) {
      this.expire(entry.timestamp ?? 0);
      this.values.push(entry);
    }
    this.note(entry.deleted ? "deleted" : this.#current ? "changed" : "added", entry, entry);
    this.#current = entry.deleted ? undefined : entry;
  }

  /**
   * Adds an "expired" event if the current value has expired by `time`.
   *
   * @param {number} time
   */
  expire(time) {
    if (this.#current?.expiresAt && this.#current.expiresAt <= time) {
      this.note("expired", this.#current, { timestamp: this.#current.expiresAt });
      this.#current = undefined;
    }
  }

  /**
   * Appends an event that concerns the revision `entry`.
   *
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
   * Returns whether an event changed or removed a field of an existing value.
   *
   * @param {Event<E>} event
   * @param {ChangedField} field
   */
  changesField(event, field) {
    const old = this.#replaced.get(event);
    return old !== undefined && field.differs(old, event.kind === "changed" ? event.entry : undefined);
  }

  /**
   * Returns the record's net change over the period, with at most its latest `EVENTS_MAX` events.
   *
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
