// The interface between the router (main.js) and the pages, and functions that build page URLs. To add a page, export
// `open` from a new file, and list that file in main.js.

import { toBase64 } from "./client/codec.js";
import { base64 } from "./client/verifier/bytes.js";
import { textOf } from "./text.js";

/**
 * The context of one visit of a page. The visit ends when the URL changes or the page is reloaded.
 * @typedef {object} Page
 * @property {URLSearchParams} params the parameters in the URL's fragment
 * @property {AbortSignal} signal aborted when the visit ends; pass it to every request
 * @property {import("./client/index.js").BlockDb} db a client with the user's login, which checks no proofs
 * @property {import("./server.js").User} user
 * @property {() => Promise<import("./trust.js").Trust>} trust returns the clients that check proofs
 * @property {() => void} redraw renders the view again; call it after the view's data has changed
 * @property {(name: string, work: () => unknown) => Promise<void>} act runs a user's action, shows any error, and
 *     redraws. Meanwhile `isBusy(name)` is true, and the same action cannot start again
 * @property {(name: string) => boolean} isBusy
 * @property {(title: string, content: unknown) => void} dialog
 * @property {() => void} closeDialog
 * @property {() => Promise<void>} reload opens the page again
 * @property {(address: string) => void} go navigates to a page's URL, and reloads the page if that URL is the current
 *     one
 * @property {Map<string, number>} lengths the number of rows shown, by list name, so that the browser's Back button can
 *     restore them
 */

/**
 * The entry point of a page. It loads the page's data, and returns its view: a function that returns a template with
 * exactly one h1.
 * @typedef {(page: Page) => Promise<() => unknown>} Open
 */

/**
 * Returns the URL fragment of a console page, such as "#/table?table=payments".
 * @param {string} path such as "table"
 * @param {URLSearchParams | Record<string, string | number | undefined>} [params] if this is a plain object, its empty
 *     values are omitted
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
 * Returns the URL fragment of a record's page. It names the ledger only for a system table, because each ledger has its
 * own system tables.
 * @param {{table: string, key: Uint8Array, ledger?: string}} record
 */
export function recordAddress({ table, key, ledger }) {
  const text = textOf(key);
  const named = text === undefined ? { key64: toBase64(key) } : { key: text };
  return address("record", { table, ...named, ledger: table.startsWith("_") ? ledger : undefined });
}

/**
 * Returns the key that the URL of a record's page names, as text (`key`) or in base64 (`key64`).
 * @param {URLSearchParams} params
 */
export function keyIn(params) {
  const binary = params.get("key64");
  return binary === null ? new TextEncoder().encode(params.get("key") ?? "") : base64(binary, "the key in the address");
}
