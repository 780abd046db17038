// Saves evidence files.

/** @param {string | Uint8Array} [key] */
const nameOf = (key = "") => (typeof key === "string" ? key : new TextDecoder().decode(key));

/**
 * Fetches the evidence file of a record, a prefix or a table. The browser saves it only if it passes the check with the
 * client's keys and checkpoints.
 *
 * @param {import("./client/index.js").BlockDb} client one with keys
 * @param {{table: string, key?: string | Uint8Array, prefix?: string | Uint8Array}} selection
 * @returns {Promise<void>}
 */
export async function saveEvidence(client, selection) {
  const file = await client.evidence(selection);
  const words =
    `evidence ${selection.table} ${nameOf(selection.key ?? selection.prefix)}`.match(/[\p{L}\p{N}]+/gu) ?? [];
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([file], { type: "application/octet-stream" }));
  link.download = words.join("-").slice(0, 80) + ".html";
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
