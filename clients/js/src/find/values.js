// An order-preserving string encoding of field values. The order is: false, true, numbers, strings (by code point),
// times. The first character gives the type, and no encoding is a prefix of another.

import { parseFieldTime } from "./times.js";
import { EPOCH_UNITS, parseEpoch, parseTimestamp } from "./timestamps.js";

/**
 * @import { JsonNode } from "./fields.js"
 * @typedef {{units: bigint, scale: number}} Decimal the exact number `units` / 10^`scale`
 * @typedef {"" | ":nocase" | typeof CONVERSIONS[number]} Conversion
 */

/** The suffixes that any field can have. `:timestamp` precedes `:time`, which is a prefix of it. */
export const CONVERSIONS = /** @type {const} */ ([
  ":number",
  ":timestamp",
  ":time",
  ":epoch_s",
  ":epoch_ms",
  ":epoch_us",
  ":epoch_ns",
]);

/** @param {Conversion} as */
export const isTime = (as) => as === ":time" || as === ":timestamp" || EPOCH_UNITS.has(as);

export const BOOLEAN = "a";
export const NUMBER = "b";
export const TEXT = "c";
export const TIME = "d";

/**
 * Sorts after every character of an encoding, so `prefix + BEHIND` is an upper bound for all encodings with that
 * prefix.
 */
export const BEHIND = "\uffff";

/** The characters that Java's `Character.isWhitespace` accepts, for use in a regular expression class. */
export const SPACE = String.raw`\t-\r\x1c-\x20\u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000`;

const DECIMAL = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const WITHIN_SPACE = new RegExp(`^[${SPACE}]*([^${SPACE}]*)[${SPACE}]*$`);
const NUMBER_LENGTH_MAX = 1000;
const EXPONENT_LENGTH_MAX = 9;

/**
 * The maximum number of digits on each side of the decimal point in sums and groups. Without a limit, the exact sum of
 * 1e999999 and 1 would exhaust memory.
 */
const DIGITS_MAX = 100;

/**
 * @param {string} text
 * @returns {Decimal | undefined}
 */
export function parseDecimal(text) {
  const [, sign, whole, fraction = "", exponent = "0"] = DECIMAL.exec(text) ?? [];
  const scale = fraction.length - Number(exponent);
  return whole !== undefined && Math.abs(scale) < 2 ** 31
    ? { units: BigInt(sign + whole + fraction), scale }
    : undefined;
}

/**
 * Parses a field's text as a number, ignoring surrounding white space. Returns undefined if the text is not a number,
 * or is too long.
 *
 * @param {string} text
 */
export function decimalIn(text) {
  const [, bare = ""] = WITHIN_SPACE.exec(text) ?? [];
  return bare.length <= NUMBER_LENGTH_MAX && (bare.split(/e/i)[1] ?? "").length <= EXPONENT_LENGTH_MAX
    ? parseDecimal(bare)
    : undefined;
}

/** @param {Decimal} decimal */
const digitsOf = ({ units }) => String(units < 0 ? -units : units);

/** @type {(decimal: Decimal, scale: number) => bigint} */
const unitsAt = (decimal, scale) => decimal.units * 10n ** BigInt(scale - decimal.scale);

/**
 * Rescales a decimal to a non-negative scale, so that it can be written without an exponent. Returns undefined if
 * either side of the point would exceed `DIGITS_MAX` digits.
 *
 * @param {Decimal} decimal
 * @returns {Decimal | undefined}
 */
export function bounded(decimal) {
  const scale = Math.max(0, decimal.scale);
  return scale > DIGITS_MAX || digitsOf(decimal).length - decimal.scale > DIGITS_MAX
    ? undefined
    : { units: unitsAt(decimal, scale), scale };
}

/** @type {(one: Decimal, other: Decimal) => Decimal} */
export function plus(one, other) {
  const scale = Math.max(one.scale, other.scale);
  return { units: unitsAt(one, scale) + unitsAt(other, scale), scale };
}

/**
 * Formats a decimal without an exponent.
 *
 * @param {Decimal} decimal its scale must not be negative
 */
export function formatDecimal(decimal) {
  const { units, scale } = decimal;
  const digits = digitsOf(decimal).padStart(scale + 1, "0");
  return (units < 0 ? "-" : "") + (scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`);
}

/**
 * Complements each byte of an encoded value, which reverses the sort order.
 *
 * @param {string} encoded
 */
export const inverted = (encoded) => encoded.replace(/./gs, (one) => String.fromCharCode(255 - one.charCodeAt(0)));

/** @param {boolean} truth */
export const encodeBoolean = (truth) => BOOLEAN + Number(truth);

/** @param {bigint} micros */
export const encodeTime = (micros) => TIME + (micros + 2n ** 63n).toString(16).padStart(17, "0");

/** @param {string} encoded a result of `encodeTime` */
export const decodeTime = (encoded) => BigInt(`0x${encoded.slice(TIME.length)}`) - 2n ** 63n;

/**
 * Encodes a number as its sign, its biased exponent and its significant digits, so that string order is numeric order.
 *
 * @param {Decimal} decimal
 */
export function encodeNumber(decimal) {
  const digits = digitsOf(decimal);
  const amount = `${digits.length - decimal.scale + 5e10}${digits.replace(/0+$/, "")}!`;
  return NUMBER + (decimal.units < 0 ? `1${inverted(amount)}` : decimal.units > 0 ? `3${amount}` : "2");
}

/**
 * Returns the common prefix of the encodings of all strings that begin with `text`.
 *
 * @param {string} text
 */
export function encodePrefix(text) {
  const bytes = new TextEncoder().encode(text.replace(/\p{Surrogate}/gu, "?"));
  return bytes.reduce((encoded, byte) => encoded + (byte === 0 ? "\0\xff" : String.fromCharCode(byte)), TEXT);
}

/** @param {string} text */
export const encodeText = (text) => `${encodePrefix(text)}\0\x01`;

/**
 * Normalises a string for comparison: folds its case if the conversion is `:nocase`.
 *
 * @type {(text: string, as: Conversion) => string}
 */
export const compared = (text, as) => (as === ":nocase" ? text.toLowerCase().toUpperCase() : text);

/**
 * Converts a JSON node to microseconds since the Unix epoch, or returns undefined if a time conversion cannot read it.
 *
 * @type {(node: Pick<JsonNode, "type" | "text">, as: Conversion) => bigint | undefined}
 */
function microsOf({ type, text }, as) {
  const unit = EPOCH_UNITS.get(as);
  if (unit !== undefined) {
    return type === "text" || type === "number" ? parseEpoch(text, unit) : undefined;
  }
  return type !== "text" ? undefined : as === ":time" ? parseFieldTime(text) : parseTimestamp(text);
}

/**
 * Encodes a JSON node under a field's conversion, such as `:number`. Returns undefined if the node cannot be converted.
 *
 * @param {Pick<JsonNode, "type" | "text">} node
 * @param {Conversion} as
 * @returns {string | undefined}
 */
export function encodeNode({ type, text }, as) {
  if (as === ":nocase") {
    return type === "text" ? encodeText(compared(text, as)) : undefined;
  }
  if (isTime(as)) {
    const micros = microsOf({ type, text }, as);
    return micros === undefined ? undefined : encodeTime(micros);
  }
  if (type === "number" || (type === "text" && as === ":number")) {
    const decimal = decimalIn(text);
    return decimal && encodeNumber(decimal);
  }
  if (type === "boolean" && as === "") {
    return encodeBoolean(text === "true");
  }
  return type === "text" ? encodeText(text) : undefined;
}
