// Renders keys and values, which are untrusted bytes. They are never interpreted as markup, their invisible characters
// are shown as code points, and they cannot reorder the surrounding text (bidi isolation).

import { html, nothing } from "lit-html";

const SHOWN_CHARACTERS_MAX = 10_000;
const SHOWN_BYTES_MAX = 256;
const HIDDEN = /((?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}])/u;
/**
 * Matches a date or number that is not part of a longer word. Numbers are limited to 30 characters, so that a longer
 * one can still wrap to fit the page.
 */
const AMOUNT = /((?<![\w./-])(?:\d{4}-\d\d-\d\d|-?\d[\d.,']{0,28}\d)(?![\w/-]))/;
const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Formats a count with its noun, such as "1 record" or "1,200 records". */
export const counted = (/** @type {number} */ number, /** @type {string} */ one, many = `${one}s`) =>
  `${number.toLocaleString("en")} ${number === 1 ? one : many}`;

export const hexOf = (/** @type {Uint8Array} */ bytes) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/**
 * Formats a time to the second, such as "2026-06-30 23:59:59 UTC".
 *
 * @param {number} micros since the Unix epoch
 */
export function timeOf(micros) {
  return new Date(Math.floor(micros / 1000)).toISOString().slice(0, 19).replace("T", " ") + " UTC";
}

/**
 * Decodes bytes as UTF-8. Returns undefined for binary data: invalid UTF-8, or text with a NUL character.
 *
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

/**
 * Marks the amounts and dates in a string, so that the style sheet can keep each on one line. A wrapped amount would
 * read as two.
 *
 * @param {string} text
 */
const withWholeAmounts = (text) =>
  text.split(AMOUNT).map((piece, i) => (i % 2 ? html`<span class="amount">${piece}</span>` : piece));

/**
 * Renders an untrusted string in bidi isolation, with its invisible characters shown as code points.
 *
 * @param {string} text
 */
export function stored(text) {
  const code = (/** @type {string} */ one) => (one.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  const pieces = text
    .split(HIDDEN)
    .map((piece, i) => (i % 2 ? html`<span class="code">U+${code(piece)}</span>` : withWholeAmounts(piece)));
  return html`<bdi class="stored">${pieces}</bdi>`;
}

/**
 * Renders a key as text, or in hex if it is binary.
 *
 * @param {Uint8Array} key
 */
export function keyOf(key) {
  const text = textOf(key);
  return text === undefined ? html`<span class="code">hex</span> ${stored(hexOf(key))}` : stored(text);
}

/**
 * Offers a value to the user as a file download.
 *
 * @param {Uint8Array} bytes
 */
function save(bytes) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([bytes.slice()], { type: "application/octet-stream" }));
  link.download = "value";
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * Renders a raw value as text or hex. A long value is truncated, with a note and a button to save all of it.
 *
 * @param {Uint8Array} bytes
 * @param {boolean} [alwaysSavable] whether to show the Save button even for text that is displayed in full
 */
export function contents(bytes, alwaysSavable = false) {
  const text = textOf(bytes);
  const notes = [counted(bytes.length, "byte")];
  if (text === undefined) {
    notes.push("binary data, shown in hex");
  }
  if (text === undefined ? bytes.length > SHOWN_BYTES_MAX : text.length > SHOWN_CHARACTERS_MAX) {
    notes.push("only the beginning is shown");
  }
  const shown =
    text?.slice(0, SHOWN_CHARACTERS_MAX) ?? hexOf(bytes.subarray(0, SHOWN_BYTES_MAX)).replace(/..(?=.)/g, "$& ");
  return html`${bytes.length > 0 ? html`<p class="value">${stored(shown)}</p>` : nothing}
    ${
      notes.length > 1 || bytes.length === 0 || alwaysSavable
        ? html`<p class="aside">${notes.join(", ")} <button type="button" @click=${() => save(bytes)}>Save</button></p>`
        : nothing
    }`;
}

/**
 * Splits a JSON object into its top-level fields. Each maps to its JSON text, so that numbers keep all their digits.
 * Returns undefined for any other value, and for an object that is empty, too long, or has a duplicate field name.
 *
 * @param {Uint8Array | null} bytes
 */
export function fieldsOf(bytes) {
  const text = bytes && bytes.length <= SHOWN_CHARACTERS_MAX ? textOf(bytes) : undefined;
  try {
    JSON.parse(text?.trimStart().startsWith("{") ? text : "");
  } catch {
    return undefined;
  }
  /** @type {Map<string, string>} */
  const fields = new Map();
  /** @type {string[]} */
  let field = [];
  let depth = 0;
  for (const token of text?.match(TOKEN)?.slice(1) ?? []) {
    if (depth > 0 || (token !== "," && token !== "}")) {
      depth += Number(token === "{" || token === "[") - Number(token === "}" || token === "]");
      field.push(token === "," || token === ":" ? token + " " : token);
    } else if (field.length === 0 || fields.has(JSON.parse(field[0]))) {
      return undefined;
    } else {
      fields.set(JSON.parse(field[0]), field.slice(2).join(""));
      field = [];
    }
  }
  return fields;
}

/**
 * Renders a field's JSON value. A string loses its quotes, unless it would then look like another JSON type, be empty,
 * or begin or end with white space.
 *
 * @param {string} json
 */
export function fieldValue(json) {
  const text = json.startsWith('"') ? JSON.parse(json) : undefined;
  const plain = text && !/^[\s"[{]|\s$|^(true|false|null|-?[0-9.]+([eE][-+]?[0-9]+)?)$/.test(text);
  return stored(plain ? text : json);
}
