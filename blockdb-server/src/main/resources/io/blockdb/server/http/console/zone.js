// The zone in which the reader sees and enters times. An address names exact moments, so it means the same for everybody.

import { isDate, parseTime } from "./client/find/times.js";

const ITEM = "blockdb zone";
const END_OF_DAY = "23:59:59.999999";

/** UTC, and the zone of this browser. */
export const ZONES = [...new Set(["UTC", Intl.DateTimeFormat().resolvedOptions().timeZone])];

export let zone = "UTC";
try {
  zone = ZONES.find((one) => one === localStorage.getItem(ITEM)) ?? zone;
} catch {
  // A browser that stores nothing begins with UTC.
}

/** @param {string} chosen one of ZONES */
export function chooseZone(chosen) {
  zone = chosen;
  try {
    localStorage.setItem(ITEM, zone);
  } catch {
    // The choice then lasts until the page is loaded again.
  }
}

/**
 * What the reader's calendar and clock show at a moment. The offset is such as "+02:00", and empty for UTC.
 *
 * @param {number} [micros] default: now
 */
export function localTime(micros = Date.now() * 1000) {
  const millis = Math.floor(micros / 1000);
  const ahead = zone === "UTC" ? 0 : -60_000 * new Date(millis).getTimezoneOffset();
  const [day, clock] = new Date(millis + ahead).toISOString().split(/[T.]/);
  const offset = ahead === 0 ? "" : (ahead < 0 ? "-" : "+") + new Date(Math.abs(ahead)).toISOString().slice(11, 16);
  return { day, clock, offset };
}

/**
 * What the reader has entered, as a moment for an address. Anything but a day stays as it is.
 *
 * @param {string} day
 * @param {string} [clock] default: the end of the day
 */
export function momentOf(day, clock = END_OF_DAY) {
  const millis = /^\d{4}-\d\d-\d\d$/.test(day) ? Date.parse(`${day}T${clock.slice(0, 8)}`) : Number.NaN;
  return Number.isNaN(millis) || (zone === "UTC" && clock === END_OF_DAY)
    ? day
    : `${day}T${clock}${localTime(millis * 1000).offset || "Z"}`;
}

/** @param {string} moment of an address, where a date is its end in UTC. A block gives NaN. */
export const microsOf = (moment) => Number(parseTime(isDate(moment) ? `${moment}T${END_OF_DAY}Z` : moment));

/**
 * The reverse of `momentOf`. The end of a day has no clock, and a block has no day either.
 *
 * @param {string} moment
 */
export function inputOf(moment) {
  const micros = microsOf(moment);
  const { day = "", clock = "" } = Number.isNaN(micros) ? {} : localTime(micros);
  return { day, clock: microsOf(momentOf(day)) === micros ? "" : clock };
}

/** @param {string} moment that a read asks for. The end of today has not come yet, and stands for the present. */
export const unlessPresent = (moment) =>
  moment === "" || (moment.includes(END_OF_DAY) && microsOf(moment) > Date.now() * 1000) ? undefined : moment;

/**
 * Common periods by the reader's calendar, in which a week begins on Monday. Each has the day before it, and its last day. That
 * is empty if the period has not ended.
 *
 * @returns {Map<string, string[]>}
 */
export function presets() {
  const today = localTime().day;
  const [year, month, day] = today.split("-").map(Number);
  /** @type {(inMonth: number, onDay?: number) => string} Day 0 is the last one of the month before. */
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
