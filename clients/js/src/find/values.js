// The values of fields. Each is encoded as a string whose order is that of the values: false, true, numbers, texts by code
// points, times. Its first character is its type, and no encoding is the beginning of another.

import { parseFieldTime } from "./times.js";

/**
 * @import { JsonNode } from "./fields.js"
 * @typedef {{units: bigint, scale: number}} Decimal the units divided by 10 to the power of the scale
 * @typedef {"" | ":number" | ":time" | ":nocase"} Conversion
 */

export const BOOLEAN = "a";
export const NUMBER = "b";
export const TEXT = "c";
export const TIME = "d";

/** A string with this behind it is greater than all that begin with the string. */
export const BEHIND = "\uffff";

/** What Java counts as white space. */
export const SPACE = String.raw`\t-\r\x1c-\x20\u1680\u2000-\u2006\u2008-\u200a\u2028\u2029\u205f\u3000`;

const DECIMAL = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const WITHIN_SPACE = new RegExp(`^[${SPACE}]*([^${SPACE}]*)[${SPACE}]*$`);
const NUMBER_LENGTH_MAX = 1000;
const EXPONENT_LENGTH_MAX = 9;

/** The most digits on each side of the point that sums and groups take. The sum of 1e999999 and 1 would fill the memory. */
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
 * The number in the text of a field.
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
 * A number without an exponent; undefined if that takes too many digits.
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

/** @param {Decimal} decimal without an exponent */
export function formatDecimal(decimal) {
  const { units, scale } = decimal;
  const digits = digitsOf(decimal).padStart(scale + 1, "0");
  return (units < 0 ? "-" : "") + (scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`);
}

/**
 * The encoding for the opposite order.
 *
 * @param {string} encoded
 */
export const inverted = (encoded) => encoded.replace(/./gs, (one) => String.fromCharCode(255 - one.charCodeAt(0)));

/** @param {boolean} truth */
export const encodeBoolean = (truth) => BOOLEAN + Number(truth);

/** @param {bigint} micros */
export const encodeTime = (micros) => TIME + (micros + 2n ** 63n).toString(16).padStart(17, "0");

/** @param {Decimal} decimal */
export function encodeNumber(decimal) {
  const digits = digitsOf(decimal);
  const amount = `${digits.length - decimal.scale + 5e10}${digits.replace(/0+$/, "")}!`;
  return NUMBER + (decimal.units < 0 ? `1${inverted(amount)}` : decimal.units > 0 ? `3${amount}` : "2");
}

/**
 * The beginning of the encodings of all texts that begin with this one.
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
 * A text in the form in which a field compares it.
 *
 * @type {(text: string, as: Conversion) => string}
 */
export const compared = (text, as) => (as === ":nocase" ? text.toLowerCase().toUpperCase() : text);

/**
 * The value of a field; undefined if it has another type or form.
 *
 * @param {Pick<JsonNode, "type" | "text">} node
 * @param {Conversion} as
 * @returns {string | undefined}
 */
export function encodeNode({ type, text }, as) {
  if (as === ":nocase") {
    return type === "text" ? encodeText(compared(text, as)) : undefined;
  }
  if (as === ":time") {
    const micros = type === "text" ? parseFieldTime(text) : undefined;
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
