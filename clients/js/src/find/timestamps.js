// Parses the times of logs and exports exactly as the server's `TimestampParser` does: unambiguous strings for
// `:timestamp`, and Unix times for `:epoch_s` and the other units. Proofs depend on the formats, so they never change.

import { OFFSETS, parseFieldTime, parseTime } from "./times.js";

/** Maps each conversion of Unix times to the length of its unit in microseconds, as a power of ten. */
export const EPOCH_UNITS = new Map([
  [":epoch_s", 6],
  [":epoch_ms", 3],
  [":epoch_us", 0],
  [":epoch_ns", -3],
]);

const MONTHS = "january february march april may june july august september october november december".split(" ");

const WEEKDAY = "(?:(?:Mon|Tues?|Wed(?:nes)?|Thu(?:rs)?|Fri|Sat(?:ur)?|Sun)(?:day)?,? )?";
const YEAR = String.raw`(?<year>\d{4})`;
const MONTH_NAME = "(?<month>[A-Z]{3,9})";
const DAY = String.raw`(?<day>\d\d?)`;
const FRACTION = String.raw`(?:[.,](?<fraction>\d{1,9}))?`;
const HALF = String.raw`(?:[ \u202f]?(?<half>[AP]M))?`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)${FRACTION})?${HALF}`;

/** An offset or an abbreviation. A name after it, as in `+0100 CET` or `Z[UTC]`, is ignored. */
const ZONE =
  String.raw`(?: ?(?:(?:(?:GMT|UTC)(?=[+-]\d\d:?\d\d))?` +
  String.raw`(?<offset>[+-]\d\d(?::?\d\d)?)(?: [A-Z]{3,5})?|(?<zone>Z|[A-Z]{3,5}))` +
  String.raw`(?: \([^()]+\)|\[[\w/+-]+\])?)?`;
const TIME = `(?:(?:[T:]|,? (?:at |@ )?)${CLOCK}${ZONE})?`;

const FORMATS = [
  // 2026-03-01T12:34:56+0000 and 2026/03/01 12:34:56
  String.raw`${YEAR}(?<gap>[-/.])(?<month>\d\d?)\k<gap>${DAY}${TIME}`,
  // Sun, 01 Mar 2026 12:34:56 GMT and 01/Mar/2026:12:34:56 +0000
  String.raw`${WEEKDAY}${DAY}(?<gap>[-/ ])${MONTH_NAME}\k<gap>${YEAR}${TIME}`,
  // Mar 1, 2026 12:34:56 PM
  `${WEEKDAY}${MONTH_NAME}  ?${DAY},? ${YEAR}${TIME}`,
  // Sun Mar 01 12:34:56 UTC 2026
  `${WEEKDAY}${MONTH_NAME}  ?${DAY} ${CLOCK}${ZONE} ${YEAR}`,
  // Sun Mar 1 12:34:56 2026 +0100
  `${WEEKDAY}${MONTH_NAME}  ?${DAY} ${CLOCK} ${YEAR}${ZONE}`,
  // 20260301T123456Z and 20260301123456.0Z. Digits alone could be a Unix time.
  String.raw`${YEAR}(?<month>\d\d)(?<day>\d\d)(?:T|(?=[\d.]+Z))` +
    String.raw`(?<hour>\d\d)(?<minute>\d\d)(?<second>\d\d)${FRACTION}${HALF}${ZONE}`,
].map((format) => new RegExp(`^${format}$`, "i"));

/** The JSON dates of .NET and OData. The milliseconds are in UTC, whatever offset follows them. */
const DOT_NET = /^\/Date\((-?\d+)(?:[+-]\d{4})?\)\/$/;

const EPOCH = /^(-?\d{1,30})(?:\.(\d{1,30}))?(?:e([+-]?\d\d?))?$/i;

// The starts of the years 0 and 10000, in microseconds. Milliseconds that are read as seconds lie outside.
const EPOCH_FROM = -62_167_219_200_000_000n;
const EPOCH_TO = 253_402_300_800_000_000n;

/** @param {string} text */
const partsOf = (text) => FORMATS.find((format) => format.test(text))?.exec(text)?.groups;

/** @param {string | number} number */
const twoDigits = (number) => String(number).padStart(2, "0");

/**
 * Returns whether a string that `parseTimestamp` accepts is a date without a time of day.
 *
 * @param {string} text
 */
export function isTimestampDate(text) {
  const parts = partsOf(text);
  return parts !== undefined && parts.hour === undefined;
}

/**
 * Parses a date or a time into microseconds since the Unix epoch, or returns undefined. The default time zone is UTC.
 * Whatever `parseFieldTime` accepts has the same meaning here.
 *
 * @param {string} text
 * @returns {bigint | undefined}
 */
export function parseTimestamp(text) {
  const parts = partsOf(text);
  if (!parts) {
    const [, millis] = DOT_NET.exec(text) ?? [];
    return millis ? parseEpoch(millis, 3) : parseFieldTime(text);
  }
  const { year, month, day, minute = "00", second = "00", fraction = "0", half, offset, zone = "Z" } = parts;
  const written = Number(parts.hour ?? 0);
  if (half && (written < 1 || written > 12)) {
    return undefined;
  }
  const hour = half ? (written % 12) + (half.toUpperCase() === "PM" ? 12 : 0) : written;
  const number = /\d/.test(month) ? month : MONTHS.findIndex((name) => name.startsWith(month.toLowerCase())) + 1;
  const ahead = offset?.replace(/^(...)(\d\d)$/, "$1:$2") ?? OFFSETS.get(zone) ?? zone;
  const date = `${year}-${twoDigits(number)}-${twoDigits(day)}`;
  return parseTime(`${date}T${twoDigits(hour)}:${minute}:${second}.${fraction}${ahead}`);
}

/**
 * Converts a Unix time to microseconds, rounding down. Returns undefined unless the text is a number that lies in the
 * years 0 to 9999.
 *
 * @param {string} text
 * @param {number} unit a value of `EPOCH_UNITS`
 * @returns {bigint | undefined}
 */
export function parseEpoch(text, unit) {
  const [, whole, fraction = "", exponent = "0"] = EPOCH.exec(text) ?? [];
  if (whole === undefined) {
    return undefined;
  }
  const units = BigInt(whole + fraction);
  const shift = unit + Number(exponent) - fraction.length;
  const factor = 10n ** BigInt(Math.abs(shift));
  const micros = shift >= 0 ? units * factor : units / factor - (units % factor < 0n ? 1n : 0n);
  return EPOCH_FROM <= micros && micros < EPOCH_TO ? micros : undefined;
}
