// Validates the options of each call. Writes cannot be undone, so an unknown or misplaced option is rejected, not
// ignored.

import { Verdict } from "./verdict.js";

/**
 * @typedef {[expected: string, fits: (value: unknown) => boolean]} Kind the type of an option: its description for
 *     error messages, and its validator
 */

/** @type {(expected: string, ...types: string[]) => Kind} */
const ofType = (expected, ...types) => [expected, (value) => value !== null && types.includes(typeof value)];
/** @type {(least: number) => Kind} */
const whole = (least) => [
  `a whole number from ${least}`,
  (value) => Number.isSafeInteger(value) && Number(value) >= least,
];
/** @type {(kind: Kind) => Kind} */
const orNull = ([expected, fits]) => [expected, (value) => value === null || fits(value)];

const flag = ofType("true or false", "boolean");
const text = ofType("a string", "string");
const object = ofType("an object", "object");
const callback = ofType("a function", "function");
const bytes = ofType("a string or bytes", "string", "object");
/** @type {Kind} */
const millis = ["a number of milliseconds", (value) => typeof value === "number" && value >= 0];
/** @type {Kind} */
const moment = [
  "a height, a Date or a string",
  (value) => whole(-1)[1](value) || value instanceof Date || text[1](value),
];
/** @type {Kind} */
const verdict = ["a Verdict", (value) => value instanceof Verdict];

/** @type {Kind} */
const limit = ["a whole number from 0, or Infinity", (value) => value === Infinity || whole(0)[1](value)];

const signal = orNull(object);
const read = { table: text, verify: flag, verdict };
const past = { at: moment, sinceExpired: flag };
const range = { prefix: bytes, from: bytes, to: bytes };
const list = { ...read, pageSize: whole(1), signal };
const found = { ...list, ...past, where: text, scanLimit: whole(0), onGaps: callback };
const totals = { groupBy: text, sum: text, min: text, max: text };
const filters = { from: moment, to: moment, kinds: object, author: text, where: text, changedField: text };
const changes = { ...list, ...filters, onGaps: callback, keysOnly: flag };
const diff = { ...changes, prefix: bytes, fromKey: bytes, toKey: bytes };
const whom = { onBehalfOf: text, reference: text };
const batch = { ...read, ...whom, requestId: text, signal };
const deletion = { table: text, verify: flag, ifSequence: whole(1) };
const put = { ...deletion, ifAbsent: flag, ttlSeconds: whole(1) };
const get = { ...read, ...past, maxAge: millis, signal };
const answer = { table: text, question: text, where: text, sum: text, withoutCompleteness: flag, signal };
const steps = { from: moment, to: moment, kinds: object, author: text, changedField: text };
const attempts = { timeout: millis, retryFor: millis };
const request = { method: text, query: object, body: object, headers: object, ...attempts, signal };

/**
 * The options that each call accepts, by the call's name in error messages.
 *
 * @satisfies {Record<string, Record<string, Kind>>}
 */
const CALLS = {
  BlockDb: {
    ...{ token: orNull(ofType("a string or a function", "string", "function")), login: orNull(object) },
    ...{ fetch: callback, ...attempts, maxAnswerBytes: limit },
    ...{ keys: ofType("a string or an array", "string", "object"), threshold: whole(1), checkpoints: object },
    proved: flag,
    fastGet: flag,
    onWarning: callback,
  },
  put: { ...batch, ...put },
  delete: { ...batch, ...deletion },
  batch,
  "a put of a batch": { type: text, key: bytes, value: bytes, ...put },
  "a delete of a batch": { type: text, key: bytes, ...deletion },
  transact: { verify: flag, verdict, readOnly: flag, ...whom, signal },
  "get in a transaction": { ...read, forUpdate: flag },
  "scan in a transaction": { ...read, ...range, pageSize: whole(1) },
  "put in a transaction": { table: text, verify: flag, ttlSeconds: whole(1) },
  "delete in a transaction": { table: text, verify: flag },
  createTable: { policy: text, erasable: flag, proved: flag, require: text, signal },
  createIndex: { unique: flag, signal },
  erase: { table: text, sequence: whole(0), reason: text, ...whom, signal },
  eraseRevisions: { table: text, revisions: text, reason: text, ...whom, signal },
  setProved: { signal },
  setRule: { signal },
  setImplicitTables: { signal },
  tables: { signal },
  get,
  record: { ...batch, ...put, key: bytes },
  check: { ...get, key: bytes },
  scan: { ...list, ...past, ...range, reverse: flag, authors: flag },
  find: { ...found, order: text, authors: flag },
  groups: { ...found, ...totals },
  search: { where: text, order: text, ...totals },
  diff,
  diffTotals: { ...diff, sum: text },
  activity: { ...changes, reference: text, keyContains: text, scope: text },
  history: { ...list, ...past, reverse: flag, ledgerId: text },
  watch: {
    ...{ ...read, key: bytes, prefix: bytes, from: whole(0), after: text, ledgerId: text },
    ...{ values: flag, maxSilence: millis, signal },
  },
  receipt: { table: text, sequence: whole(0), witnesses: text, ledgerId: text, verdict, signal },
  stateProof: { table: text, get: bytes, history: bytes, ...range, ...past, pageSize: whole(1), verdict, signal },
  bundle: { verdict, signal },
  evidence: { table: text, key: bytes, prefix: bytes, withoutCompleteness: flag, signal },
  "evidence of diff": { ...answer, ...steps, key: bytes, prefix: bytes, fromKey: bytes, toKey: bytes },
  "evidence of log": { ...answer, ...steps, reference: text, keyContains: text },
  "evidence of find": { ...answer, ...past, prefix: bytes, order: text, groupBy: text },
  checkpoints: { signal },
  request: { ...request, number: callback },
  requestText: request,
};

/**
 * Options that must not be explicitly undefined, because a write would then silently lose its condition or its end
 * user.
 */
const NEVER_UNDEFINED = ["ifSequence", "onBehalfOf"];

/** A sentinel for the options of a put whose value argument was probably forgotten. `checked` rejects it. */
const VALUE_FORGOTTEN = {};

/**
 * Returns the default options of a put: `{}`, or the sentinel `VALUE_FORGOTTEN` if the value looks like an options
 * object. Otherwise `put(key, { table })` would store its options as a value in the default table.
 *
 * @param {unknown} value
 * @returns {{}}
 */
export function defaultPutOptions(value) {
  const names = value && typeof value === "object" && !ArrayBuffer.isView(value) ? Object.keys(value) : [];
  return names.length > 0 && names.every((name) => Object.hasOwn(CALLS.put, name)) ? VALUE_FORGOTTEN : {};
}

/**
 * Validates and returns the options of a call. Throws a `TypeError` for an unknown option, an option of the wrong type,
 * or a surplus argument.
 *
 * @template T
 * @param {keyof typeof CALLS} call
 * @param {T} options
 * @param {unknown[]} [surplus] the arguments after the options
 * @returns {T}
 */
export function checked(call, options, surplus = []) {
  if (options === VALUE_FORGOTTEN) {
    throw new TypeError(`${call} got options in place of a value: add the value, or add {} to write this object`);
  }
  if (surplus.length > 0) {
    throw new TypeError(`${call} takes no argument after its options: put all options into one object`);
  }
  if (Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(`the options of ${call} must be an object, but are ${shown(options)}`);
  }
  /** @type {Map<string, Kind>} */
  const kinds = new Map(Object.entries(CALLS[call]));
  for (const name in options) {
    const [value, kind] = [options[name], kinds.get(name)];
    if (value === undefined && !NEVER_UNDEFINED.includes(name)) {
      continue;
    }
    if (!kind) {
      throw new TypeError(`${call} has no option ${name}: it takes ${[...kinds.keys()].sort().join(", ")}`);
    }
    if (!kind[1](value)) {
      throw new TypeError(`the option ${name} of ${call} must be ${kind[0]}, but is ${shown(value)}`);
    }
  }
  return options;
}

/**
 * Describes an invalid option for an error message. Strings, objects and functions may be confidential, so only their
 * type is shown.
 *
 * @param {unknown} value
 */
function shown(value) {
  const hidden = value !== null && ["string", "object", "function"].includes(typeof value);
  return hidden ? `of the type ${Object.prototype.toString.call(value).slice(8, -1)}` : String(value);
}
