// Parses and formats times exactly as the server does. `Date.parse` is avoided, because browsers differ in what it
// accepts.

export const MICROS_OF_DAY = 86_400_000_000n;

const DATE_LENGTH = "2026-03-31".length;
const TIME =
  /^(\d{4}|\+\d{5,10}|-(?!0+-)\d{4,10})-(\d\d)-(\d\d)T(\d\d):(\d\d)(?::(\d\d)(?:\.(\d{0,9}))?)?(?:Z|([+-])(\d\d)(?::([0-5]\d)(?::([0-5]\d))?)?)$/i;
const OFFSET_SECONDS_MAX = 18 * 3600;

/** Maps unambiguous time zone abbreviations to their UTC offsets. */
export const OFFSETS = new Map(
  Object.entries({
    Z: "UTC GMT WET",
    "+01:00": "CET MET MEZ WEST WAT",
    "+02:00": "CEST MEST MESZ EET CAT SAST",
    "+03:00": "EEST EAT",
    "+08:00": "AWST HKT SGT",
    "+09:00": "JST",
    "+09:30": "ACST",
    "+10:00": "AEST",
    "+10:30": "ACDT",
    "+11:00": "AEDT",
    "+12:00": "NZST",
    "+13:00": "NZDT",
    "-04:00": "EDT",
    "-05:00": "EST",
    "-06:00": "MDT",
    "-07:00": "MST PDT",
    "-08:00": "AKDT",
    "-09:00": "AKST",
    "-10:00": "HST",
  }).flatMap(([offset, names]) => names.split(" ").map((name) => [name, offset])),
);

/** The Gregorian calendar's cycle. Shifting by whole cycles lets `Date` handle years outside its range. */
const MICROS_OF_400_YEARS = 146_097n * MICROS_OF_DAY;

/**
 * Returns whether a string that `parseFieldTime` accepts is a date without a time of day.
 *
 * @param {string} text
 */
export const isDate = (text) => text.length === DATE_LENGTH;

/**
 * Parses an ISO 8601 time with an offset, such as 2026-06-30T23:59:59+02:00, into microseconds since the Unix epoch.
 * Returns undefined for any other string.
 *
 * @param {string} text
 * @returns {bigint | undefined}
 */
export function parseTime(text) {
  const parts = TIME.exec(text);
  if (!parts) {
    return undefined;
  }
  const [year, month, day, hour, minute, second, , , ...zone] = parts.slice(1).map((part) => Number(part ?? 0));
  const offset = zone[0] * 3600 + zone[1] * 60 + zone[2];
  const cycles = Math.floor(year / 400) - 5;
  const date = new Date(Date.UTC(year - cycles * 400, month - 1, day));
  if (date.getUTCMonth() !== month - 1 || hour > 23 || minute > 59 || second > 59 || offset > OFFSET_SECONDS_MAX) {
    return undefined;
  }
  const seconds = date.getTime() / 1000 + hour * 3600 + minute * 60 + second + (parts[8] === "-" ? offset : -offset);
  const whole = BigInt(cycles) * MICROS_OF_400_YEARS + BigInt(seconds) * 1_000_000n;
  const micros = whole + BigInt((parts[7] ?? "").padEnd(6, "0").slice(0, 6));
  return [whole, micros].every((one) => BigInt.asIntN(64, one) === one) ? micros : undefined;
}

/**
 * Parses a time in a JSON field or a condition into microseconds since the Unix epoch, or returns undefined. A date
 * means the start of its day, and the default time zone is UTC.
 *
 * @param {string} text
 * @returns {bigint | undefined}
 */
export function parseFieldTime(text) {
  if (isDate(text)) {
    return parseTime(`${text}T00:00Z`);
  }
  const blank = text.lastIndexOf(" ");
  const name = blank > DATE_LENGTH ? text.slice(blank + 1) : "";
  const zone = OFFSETS.get(name) ?? name;
  const time = (/^(Z$|[+-])/.test(zone) ? text.slice(0, blank) + zone : text).replaceAll(" ", "T");
  const hasZone = /z$/i.test(time) || Math.max(time.lastIndexOf("+"), time.lastIndexOf("-")) > DATE_LENGTH;
  return parseTime(hasZone ? time : `${time}Z`);
}

/**
 * Formats a time in ISO 8601 and UTC, such as 2026-06-30T23:59:59Z.
 *
 * @param {bigint} micros since the Unix epoch
 */
export function formatTime(micros) {
  const rest = ((micros % MICROS_OF_400_YEARS) + MICROS_OF_400_YEARS) % MICROS_OF_400_YEARS;
  const date = new Date(Number(rest / 1000n));
  const year = date.getUTCFullYear() + Number((micros - rest) / MICROS_OF_400_YEARS) * 400;
  const sign = year < 0 ? "-" : year > 9999 ? "+" : "";
  const fraction = `.${String(rest % 1_000_000n).padStart(6, "0")}`.replace(/\.0{6}$|000$/, "");
  return `${sign}${String(Math.abs(year)).padStart(4, "0")}${date.toISOString().slice(4, 19)}${fraction}Z`;
}
