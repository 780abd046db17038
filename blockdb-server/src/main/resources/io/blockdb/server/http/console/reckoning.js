// Filters, sorts and adds up records in the browser, by the rules of docs/find.md. The server does not search within a prefix,
// and it could not prove its result. Here the result is as certain as the records are.

import { compare } from "./client/codec.js";
import { instantOf, leavesIn } from "./fields.js";
import { comparisonsOf, split, typed } from "./query.js";

/**
 * @typedef {import("./fields.js").Leaf} Leaf
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {{units: bigint, scale: number}} Decimal
 * @typedef {Decimal | string | boolean} Value a time is a number of milliseconds
 * @typedef {{name: string | null, count: number, sum: string | null}} Group
 * @typedef {{field: string, count: number}} Gap how many records have no usable value in a field
 */

const DIGITS_MAX = 100;

/** @type {Record<string, number>} How much of a time in ISO 8601 names a period. */
const PERIODS = { year: 4, month: 7, day: 10 };

/**
 * @param {string} text
 * @returns {Decimal | undefined}
 */
function decimalOf(text) {
  const [, sign, whole, fraction = "", exponent = "0"] =
    /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(text) ?? [];
  const scale = fraction.length - Number(exponent);
  if (whole === undefined || scale > DIGITS_MAX || whole.length + Number(exponent) > DIGITS_MAX) {
    return undefined;
  }
  return { units: BigInt(sign + whole + fraction) * 10n ** BigInt(Math.max(0, -scale)), scale: Math.max(0, scale) };
}

/** @type {(decimal: Decimal, scale: number) => bigint} */
const unitsAt = ({ units, scale: own }, scale) => units * 10n ** BigInt(scale - own);

/** @param {Decimal} decimal */
function textOfDecimal({ units, scale }) {
  const digits = String(units < 0 ? -units : units).padStart(scale + 1, "0");
  return (units < 0 ? "-" : "") + (scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`);
}

/** @type {(one: Decimal, other: Decimal) => Decimal} */
function plus(one, other) {
  const scale = Math.max(one.scale, other.scale);
  return { units: unitsAt(one, scale) + unitsAt(other, scale), scale };
}

/**
 * @param {Pick<Leaf, "type" | "text">} leaf
 * @param {string} suffix
 * @returns {Value | undefined}
 */
function readAs({ type, text }, suffix) {
  if (suffix === "") {
    return type === "number"
      ? decimalOf(text)
      : type === "boolean"
        ? text === "true"
        : type === "text"
          ? text
          : undefined;
  }
  if (suffix === "number") {
    return type === "number" || type === "text" ? decimalOf(text) : undefined;
  }
  const instant = type === "text" ? instantOf(text) : Number.NaN;
  if (Number.isNaN(instant)) {
    return undefined;
  }
  return suffix === "time"
    ? { units: BigInt(instant), scale: 0 }
    : new Date(instant).toISOString().slice(0, PERIODS[suffix]);
}

/**
 * @param {Revision} record
 * @param {string} name such as `amount:number`
 */
function valuesOf(record, name) {
  const { field, suffix } = split(name);
  return leavesIn(record.value, field).flatMap((leaf) => readAs(leaf, suffix) ?? []);
}

const encoder = new TextEncoder();

/** @type {(one: Value, other: Value) => number} Booleans come first, then numbers, then texts. */
function order(one, other) {
  if (typeof one === "object" && typeof other === "object") {
    const scale = Math.max(one.scale, other.scale);
    return Math.sign(Number(unitsAt(one, scale) - unitsAt(other, scale)));
  }
  const types = ["boolean", "object", "string"];
  return (
    types.indexOf(typeof one) - types.indexOf(typeof other) ||
    compare(encoder.encode(String(one)), encoder.encode(String(other)))
  );
}

/**
 * @param {Value} value
 * @param {import("./query.js").Sign} sign
 * @param {Value} wanted of the same type
 */
function holds(value, sign, wanted) {
  if (sign === "contains" || sign === "starts with") {
    return sign === "contains" ? String(value).includes(String(wanted)) : String(value).startsWith(String(wanted));
  }
  const side = order(value, wanted);
  return { "=": side === 0, "!=": side !== 0, "<": side < 0, "<=": side <= 0, ">": side > 0, ">=": side >= 0 }[sign];
}

/** Records, and what could not be read of them. */
export class Reckoning {
  /** @type {Map<string, Set<Revision>>} */
  #unusable = new Map();

  /**
   * @param {Revision[]} records in the order of their keys
   * @param {import("./query.js").Query} query
   */
  constructor(records, { filters, sort, descending }) {
    const comparisons = filters.flatMap(comparisonsOf).map((one) => {
      const type = one.kind === "boolean" ? one.kind : "text";
      const name = typed(one);
      return {
        name,
        sign: one.sign,
        wanted: /** @type {Value} */ (readAs({ type, text: one.value }, split(name).suffix)),
      };
    });
    const found = records.filter((record) =>
      comparisons
        .map(({ name, sign, wanted }) => {
          const values = this.#usable(record, name, (value) => typeof value === typeof wanted);
          // Of an array, one element must pass all comparisons of its field, and none may be a refused one.
          const together = comparisons.filter((other) => other.name === name && other.sign !== "!=");
          return sign === "!="
            ? values.length > 0 && values.every((value) => holds(value, sign, wanted))
            : values.some((value) => together.every((other) => holds(value, other.sign, other.wanted)));
        })
        .every(Boolean),
    );
    /** All that pass the filters. */
    this.found = found;
    /** Those of them that can be sorted, in their order. */
    this.sorted = sort ? this.#sorted(sort, descending ? -1 : 1) : descending ? found.toReversed() : found;
  }

  /**
   * @param {Revision} record
   * @param {string} name
   * @param {(value: Value) => boolean} [fits]
   */
  #usable(record, name, fits = () => true) {
    const values = valuesOf(record, name).filter(fits);
    if (values.length === 0) {
      const { field } = split(name);
      this.#unusable.set(field, (this.#unusable.get(field) ?? new Set()).add(record));
    }
    return values;
  }

  /**
   * @param {string} name
   * @param {number} direction
   */
  #sorted(name, direction) {
    const by = (/** @type {Value} */ one, /** @type {Value} */ other) => direction * order(one, other);
    return this.found
      .map((record) => ({ record, value: this.#usable(record, name).sort(by)[0] }))
      .filter(({ value }) => value !== undefined)
      .sort((one, other) => by(one.value, other.value))
      .map(({ record }) => record);
  }

  /**
   * Records without one value to group by make the last group.
   *
   * @param {string} group empty for one group of all
   * @param {string} sum a field, or empty
   * @returns {Group[]}
   */
  groups(group, sum) {
    /** @type {{value: Value | undefined, record: Revision}[]} */
    const placed = this.found.map((record) => {
      const values = group ? this.#usable(record, group) : [];
      return { record, value: values.every((value) => order(value, values[0]) === 0) ? values[0] : undefined };
    });
    /** @type {(one: Value | undefined, other: Value | undefined) => number} */
    const by = (one, other) =>
      one === undefined || other === undefined
        ? Number(one === undefined) - Number(other === undefined)
        : order(one, other);
    /** @type {{value: Value | undefined, count: number, total?: Decimal}[]} */
    const groups = [];
    for (const { value, record } of placed.sort((one, other) => by(one.value, other.value))) {
      if (groups.length === 0 || by(groups[groups.length - 1].value, value) !== 0) {
        groups.push({ value, count: 0 });
      }
      const last = groups[groups.length - 1];
      last.count++;
      for (const amount of /** @type {Decimal[]} */ (sum ? this.#usable(record, sum + ":number") : [])) {
        last.total = last.total ? plus(last.total, amount) : amount;
      }
    }
    return groups.map(({ value, count, total }) => ({
      name: value === undefined ? null : typeof value === "object" ? textOfDecimal(value) : String(value),
      count,
      sum: total ? textOfDecimal(total) : null,
    }));
  }

  /** @returns {Gap[]} */
  gaps() {
    return [...this.#unusable].map(([field, records]) => ({ field, count: records.size }));
  }
}
