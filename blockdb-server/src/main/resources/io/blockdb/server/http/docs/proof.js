// Shows what a receipt proves.

import { hex } from "../console/client/verifier/bytes.js";
import { Refused, Unreadable } from "../console/client/verifier/refused.js";
import { element } from "./element.js";

/** A longer value is shown in part. It can be saved as a whole. */
const SHOWN_BYTES_MAX = 10_000;
/** Of a larger transaction, only the first entries in each ledger are listed. */
const SHOWN_ENTRIES_MAX = 1000;

/** A time in microseconds since the Unix epoch, in UTC. */
export function moment(micros) {
  const fraction = String(micros % 1_000_000).padStart(6, "0");
  return new Date(Math.floor(micros / 1000)).toISOString().replace("T", " ").slice(0, 20) + fraction + " UTC";
}

/** Bytes as text, or null if they are not printable text. */
export function textOf(bytes, stream = false) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream });
    return /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

const spaced = (bytes) => hex(bytes).replace(/..(?=.)/g, "$& ");

/** Shows bytes, with a button to save them. */
export function contents(bytes, name) {
  const part = bytes.subarray(0, SHOWN_BYTES_MAX);
  // As a stream, because the part may end within a character.
  const text = textOf(part, part.length < bytes.length);
  const notes = [`${bytes.length.toLocaleString("en")} ${bytes.length === 1 ? "byte" : "bytes"}`];
  if (text === null) {
    notes.push("binary data, shown in hex");
  }
  if (bytes.length > SHOWN_BYTES_MAX) {
    notes.push(`the first ${SHOWN_BYTES_MAX.toLocaleString("en")} are shown`);
  }
  const saving = element("button", { type: "button", className: "small", textContent: "Save" });
  saving.addEventListener("click", () => save(bytes, name));
  return element(
    "div",
    {},
    bytes.length === 0 ? null : element("pre", { tabIndex: 0, textContent: text ?? spaced(part) }),
    element("span", { className: "quiet", textContent: notes.join(", ") + " " }),
    saving,
  );
}

/** Lets the browser save something as a file. */
export function save(data, name) {
  const url = URL.createObjectURL(new Blob([data], { type: "application/octet-stream" }));
  element("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

/** A list of names and what belongs to them. Null stands for nothing to say. */
export function facts(rows) {
  const list = element("dl", { className: "facts" });
  for (const [name, about] of rows) {
    if (about !== null) {
      list.append(element("div", {}, element("dt", { textContent: name }), element("dd", {}, about)));
    }
  }
  return list;
}

/**
 * @param {"good" | "bad" | "unknown"} kind
 * @param {string} text
 */
function verdict(kind, text) {
  const sign = { good: "\u2713 ", bad: "\u2717 ", unknown: "? " }[kind];
  return element("p", { className: "verdict " + kind }, element("span", { "aria-hidden": "true", textContent: sign }), text);
}

const signedBy = (/** @type {number} */ count) => `by ${count} ${count === 1 ? "signer" : "signers"}`;

/** Shows the result of checkReceipt. */
export function proofOf(proved) {
  const { header, checkpoint } = proved;
  const what = proved.deleted
    ? "The deletion of this key is in the ledger."
    : proved.value === null
      ? "This entry is in the ledger. The receipt does not include its value."
      : "This value is in the ledger, unchanged.";
  return element(
    "div",
    {},
    verdict("good", "Proved: " + what),
    facts([
      ["Table", proved.table],
      ["Key", textOf(proved.key) ?? spaced(proved.key)],
      ["Value", proved.value === null ? null : contents(proved.value, "value")],
      ["Written", moment(header.timestamp) + ", by the writer\u2019s clock"],
      ["Expires", proved.expiresAt === 0 ? null : moment(proved.expiresAt)],
      ["Author", proved.author || "not recorded"],
      ["Place", `entry ${proved.sequence}, in block ${header.height} of ${checkpoint.size}`],
      ["Batch", proved.joined ? "the next entry of the block was written together with this one" : null],
      ["Ledger", checkpoint.origin],
      ["Signed", signedBy(proved.signed)],
    ]),
    element("p", {
      className: "quiet",
      textContent:
        "Not proved: that there is no newer value of this key, and that the value has not been erased or has not expired since.",
    }),
  );
}

/** @param {import("./bundle.js").Part} part */
function writesOf({ outcome, entries, first }) {
  const listed = entries.slice(0, SHOWN_ENTRIES_MAX).map((entry, i) =>
    element(
      "li",
      {},
      `entry ${first + i}, ${entry.deleted ? "delete" : "put"} in table \u2018${entry.table}\u2019: `,
      element("bdi", { textContent: textOf(entry.key) ?? spaced(entry.key) }),
    ),
  );
  const more = entries.length - listed.length;
  return element(
    "div",
    {},
    `${outcome.checkpoint.origin}, block ${outcome.header.height}, signed ${signedBy(outcome.signed)}`,
    entries.length === 0 ? element("p", { textContent: "It has only read here." }) : element("ul", {}, ...listed),
    more === 0 ? null : `and ${more.toLocaleString("en")} more, which blockdb-cli check-receipt lists`,
  );
}

/**
 * Shows the result of checkBundle.
 *
 * @param {import("./bundle.js").Part[]} parts
 */
export function transactionOf(parts) {
  const commit = parts[0].outcome;
  return element(
    "div",
    {},
    verdict("good", "Proved: All of this transaction has happened."),
    facts([
      ["Transaction", textOf(commit.key) ?? spaced(commit.key)],
      ["Written", moment(commit.header.timestamp) + ", by the writer\u2019s clock"],
      ["Author", commit.author || "not recorded"],
      ...parts.map((part) => ["Ledger", writesOf(part)]),
    ]),
    element("p", { className: "quiet", textContent: "Of the values, only the digests are proved. The receipt of an entry proves its value." }),
  );
}

/** Shows that something is not proved, and why. Only a check that has failed makes it "not valid". */
export function refusalOf(problem) {
  return problem instanceof Refused && !(problem instanceof Unreadable)
    ? verdict("bad", "Not valid: " + problem.message)
    : verdict("unknown", "This could not be checked: " + problem.message);
}
