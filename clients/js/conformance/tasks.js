// What the drivers of the conformance kit share: a line of JSON for each task, and one for its outcome.
// ConformanceTest in system-tests runs them, and Driver.java there describes the fields.

import { createInterface } from "node:readline";

/**
 * @typedef {{key: string, value: string | null, seconds: number}} Write
 * @typedef {{call: string, proved: boolean, table: string, key: string, at?: string, view?: string, via?: string,
 *   writes: Write[]}} Question
 * @typedef {{url: string, token?: string, keys: string[], checkpoints: string[], question: Question, again: boolean}} Task
 * @typedef {{key: string, value: string, facts: string}} Row
 * @typedef {"ANSWER" | "ALARM" | "NOT_WRITTEN" | "ERROR" | "CRASH"} End
 * @typedef {{end: End, rows: Row[], unproved: string[], checkpoints: string[], message: string}} Outcome
 */

/** @param {string} note */
export const ledgerOf = (note) => note.slice("blockdb/".length, note.indexOf("\n"));

/** @param {(task: Task) => Promise<Outcome>} run */
export async function serve(run) {
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(JSON.stringify(await run(JSON.parse(line))));
  }
}
