// Formats bytes, times, numbers and errors for display.

import { RefusedError, UnreachableError } from "./client/index.js";
import { hex } from "./client/verifier/bytes.js";
import { inputOf, localTime, microsOf } from "./zone.js";

const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** Characters that are invisible, or that reorder the text around them. */
const HIDDEN = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u200b\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g;

/**
 * Replaces invisible and bidirectional control characters with visible Unicode escapes.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(HIDDEN, (character) => "\\u" + character.charCodeAt(0).toString(16).padStart(4, "0"));
}

/**
 * Decodes bytes as UTF-8. Returns undefined for binary data, that is, for invalid UTF-8 or a NUL character.
 * @param {Uint8Array} bytes
 */
export function textOf(bytes) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return text.includes("\0") ? undefined : text;
  } catch {
    return undefined;
  }
}

/** @param {Uint8Array} bytes */
export const textOrHex = (bytes) => textOf(bytes) ?? "0x" + hex(bytes);

/**
 * @param {string} text
 * @param {number} length
 */
export const shortened = (text, length) => (text.length > length ? text.slice(0, length) + "…" : text);

/** @param {number} number */
export const digits = (number) => number.toLocaleString("en");

/**
 * Inserts thousands separators into a decimal string, without losing precision.
 * @param {string} decimal
 */
export const grouped = (decimal) => decimal.replace(/(?<=^-?\d+)(?=(\d{3})+(\.|$))/g, ",");

/**
 * Formats a count with its singular or plural noun, such as "1 record" or "1,200 records".
 * @param {number} number
 * @param {string} one
 * @param {string} [many]
 */
export const counted = (number, one, many = one + "s") => `${digits(number)} ${number === 1 ? one : many}`;

/**
 * Formats a size in decimal units, such as "1.2 MB".
 * @param {number} bytes
 */
export function sizeOf(bytes) {
  const units = ["bytes", "kB", "MB", "GB", "TB", "PB"];
  const power = units.findLastIndex((_, i) => i === 0 || bytes >= 1000 ** i);
  return `${digits(Number((bytes / 1000 ** power).toFixed(1)))} ${units[power]}`;
}

/**
 * Describes the length of a partly loaded list, such as "25 of 171 records".
 * @param {{rows: unknown[], more: boolean}} list
 * @param {string} noun
 * @param {number} [total] the number of all rows; 0 if unknown
 * @param {boolean} [atLeast] whether the total may be higher
 */
export const lengthOf = ({ rows, more }, noun, total = 0, atLeast = false) =>
  more && total > rows.length
    ? `${digits(rows.length)} of ${atLeast ? "at least " : ""}${counted(total, noun)}`
    : (more ? "The first " : "") + counted(rows.length, noun);

/**
 * Formats a timestamp as ISO 8601 in UTC, with millisecond precision.
 * @param {number} micros microseconds since the Unix epoch
 */
export const isoOf = (micros) => new Date(Math.floor(micros / 1000)).toISOString();

/**
 * Formats a timestamp's date in the user's chosen time zone, such as "31 Mar 2026".
 * @param {number} micros microseconds since the Unix epoch
 */
export function dayOf(micros) {
  const [year, month, day] = localTime(micros).day.split("-").map(Number);
  return `${day} ${MONTHS[month - 1]} ${year}`;
}

/**
 * Formats a timestamp's date and time in the user's chosen time zone, with the offset from UTC.
 * @param {number} micros microseconds since the Unix epoch
 */
export function timeOf(micros) {
  const { clock, offset } = localTime(micros);
  return `${dayOf(micros)}, ${clock} UTC${offset}`;
}

/**
 * Describes a point in time for display.
 * @param {string} moment a date, time or block height from a URL
 */
export function momentInWords(moment) {
  const { day, clock } = inputOf(moment);
  return !day ? `block ${moment}` : clock ? timeOf(microsOf(moment)) : `the end of ${dayOf(microsOf(moment))}`;
}

/** @param {string} text */
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {string} text */
export const sentence = (text) => capital(text) + (/[.?]$/.test(text) ? "" : ".");

/**
 * Returns an error's message as a sentence for the user, without the error code and HTTP status.
 * @param {unknown} error
 */
export function explained(error) {
  if (error instanceof UnreachableError) {
    return "The server is not responding. Check the connection, and try again.";
  }
  const message = error instanceof Error ? error.message : String(error);
  return visible(sentence(error instanceof RefusedError ? message.replace(/^\w+ \(\d+\): /, "") : message));
}
