// The time zone in which the user sees and enters times. URLs contain absolute times, so that a link means the same to
// everybody.

import { isDate, parseTime } from "./client/find/times.js";

const ITEM = "blockdb zone";
const END_OF_DAY = "23:59:59.999999";

/** The time zones that the user can choose: UTC, and the browser's own. */
export const ZONES = [...new Set(["UTC", Intl.DateTimeFormat().resolvedOptions().timeZone])];

export let zone = "UTC";
try {
  zone = ZONES.find((one) => one === localStorage.getItem(ITEM)) ?? zone;
} catch {
  // If the browser denies access to localStorage, start with UTC.
}

/**
 * Switches the time zone, and remembers the choice in localStorage.
 * @param {string} chosen one of ZONES
 */
export function chooseZone(chosen) {
  zone = chosen;
  try {
    localStorage.setItem(ITEM, zone);
  } catch {
    // Without localStorage, the choice lasts only until the page is reloaded.
  }
}

/**
 * Returns a timestamp's date and time of day in the chosen time zone, and that zone's offset, such as "+02:00". The
 * offset is empty for UTC.
 * @param {number} [micros] microseconds since the Unix epoch. Default: now
 */
export function localTime(micros = Date.now() * 1000) {
  const millis = Math.floor(micros / 1000);
  const ahead = zone === "UTC" ? 0 : -60_000 * new Date(millis).getTimezoneOffset();
  const [day, clock] = new Date(millis + ahead).toISOString().split(/[T.]/);
  const offset = ahead === 0 ? "" : (ahead < 0 ? "-" : "+") + new Date(Math.abs(ahead)).toISOString().slice(11, 16);
  return { day, clock, offset };
}

/**
 * Converts a date and time of day in the chosen time zone to an absolute time for a URL. If `day` is not a date (for
 * example a block height), it is returned unchanged.
 * @param {string} day
 * @param {string} [clock] default: the end of the day
 */
export function momentOf(day, clock = END_OF_DAY) {
  const millis = /^\d{4}-\d\d-\d\d$/.test(day) ? Date.parse(`${day}T${clock.slice(0, 8)}`) : Number.NaN;
  return Number.isNaN(millis) || (zone === "UTC" && clock === END_OF_DAY)
    ? day
    : `${day}T${clock}${localTime(millis * 1000).offset || "Z"}`;
}

/**
 * Converts a time from a URL to microseconds since the Unix epoch. A date means the end of that day in UTC, and a block
 * height gives NaN.
 * @param {string} moment
 */
export const microsOf = (moment) => Number(parseTime(isDate(moment) ? `${moment}T${END_OF_DAY}Z` : moment));

/**
 * Converts a time from a URL to a date and time of day in the chosen time zone; the inverse of `momentOf`. `clock` is
 * empty for the end of a day, and both are empty for a block height.
 * @param {string} moment
 */
export function inputOf(moment) {
  const micros = microsOf(moment);
  const { day = "", clock = "" } = Number.isNaN(micros) ? {} : localTime(micros);
  return { day, clock: microsOf(momentOf(day)) === micros ? "" : clock };
}

/**
 * Returns the point in time for a read, or undefined for the present. An empty string means the present, and so does
 * the end of a day that is not yet over.
 * @param {string} moment
 */
export const unlessPresent = (moment) =>
  moment === "" || (moment.includes(END_OF_DAY) && microsOf(moment) > Date.now() * 1000) ? undefined : moment;

/**
 * Returns the preset periods, such as "last week", in the chosen time zone. Weeks begin on Monday. Each period is a
 * pair of dates: the day before it starts, and its last day, which is empty if the period has not ended.
 * @returns {Map<string, string[]>}
 */
export function presets() {
  const today = localTime().day;
  const [year, month, day] = today.split("-").map(Number);
  /**
   * Formats a date given by month and day of the current year, either of which may be out of range. Day 0 is the last
   * day of the previous month.
   * @type {(inMonth: number, onDay?: number) => string}
   */
  const date = (inMonth, onDay = 0) => new Date(Date.UTC(year, inMonth - 1, onDay)).toISOString().slice(0, 10);
  const sunday = day - (new Date(today).getUTCDay() || 7);
  const quarter = month - ((month - 1) % 3);
  return new Map([
    ["all time", ["", ""]],
    ["today", [date(month, day - 1), ""]],
    ["yesterday", [date(month, day - 2), date(month, day - 1)]],
    ["this week", [date(month, sunday), ""]],
    ["last week", [date(month, sunday - 7), date(month, sunday)]],
    ["this month", [date(month), ""]],
    ["last month", [date(month - 1), date(month)]],
    ["last quarter", [date(quarter - 3), date(quarter)]],
    ["last year", [date(-11), date(1)]],
  ]);
}
