// What the frame gives to a page, and the addresses of pages. To add a page, export `open` from a new file, and list that file
// in main.js.

import { toBase64 } from "./client/codec.js";
import { base64 } from "./client/verifier/bytes.js";
import { textOf } from "./text.js";

/**
 * One visit of a page. It ends when the address changes.
 *
 * @typedef {object} Page
 * @property {URLSearchParams} params of the address
 * @property {AbortSignal} signal ends with the visit; give it to every request
 * @property {import("./client/index.js").BlockDb} db a client with the user's login, which takes the server's word
 * @property {import("./server.js").User} user
 * @property {() => Promise<import("./trust.js").Trust>} trust gives the clients that check proofs
 * @property {() => void} redraw draws the view again, after its data has changed
 * @property {(name: string, work: () => unknown) => Promise<void>} act does what the user has asked for, shows its error, and
 *   redraws. Meanwhile `isBusy(name)` is true, and the same action does not start again
 * @property {(name: string) => boolean} isBusy
 * @property {(title: string, content: unknown) => void} dialog
 * @property {() => void} closeDialog
 * @property {() => Promise<void>} reload opens the page again
 * @property {(address: string) => void} go opens an address, also if it is the present one
 * @property {Map<string, number>} lengths how many rows each list shows. The browser's Back button brings them back
 */

/**
 * Loads what a page shows, and returns its view: a function that gives a template with one h1.
 *
 * @typedef {(page: Page) => Promise<() => unknown>} Open
 */

/**
 * @param {string} path such as "table"
 * @param {URLSearchParams | Record<string, string | number | undefined>} [params] empty ones of a record are left out
 */
export function address(path, params = {}) {
  const pairs =
    params instanceof URLSearchParams
      ? [...params]
      : Object.entries(params).flatMap(([name, value]) => ((value ?? "") === "" ? [] : [[name, String(value)]]));
  const query = String(new URLSearchParams(pairs)).replaceAll("%2F", "/").replaceAll("%3A", ":");
  return `#/${path}${query && "?"}${query}`;
}

/**
 * The address of a record. Each ledger has system tables of its own, so only those name one.
 *
 * @param {{table: string, key: Uint8Array, ledger?: string}} record
 */
export function recordAddress({ table, key, ledger }) {
  const text = textOf(key);
  const named = text === undefined ? { key64: toBase64(key) } : { key: text };
  return address("record", { table, ...named, ledger: table.startsWith("_") ? ledger : undefined });
}

/** @param {URLSearchParams} params of a record's address */
export function keyIn(params) {
  const binary = params.get("key64");
  return binary === null ? new TextEncoder().encode(params.get("key") ?? "") : base64(binary, "the key in the address");
}
