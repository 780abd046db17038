// Byte array utilities: base64, hex, UTF-8 and SHA-256.

import { must, Refused } from "./refused.js";

/** The SHA-256 of the empty input, in hex. */
export const EMPTY_HASH = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));
const STRICT_UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * Decodes standard base64. Throws `Refused` unless the encoding is canonical, so that each byte string has only one
 * form.
 *
 * @param {unknown} text
 * @param {string} what names the input in error messages
 * @returns {Uint8Array}
 */
export function base64(text, what) {
  must(typeof text === "string", `${what} is not a string`);
  let binary = "";
  try {
    binary = atob(text);
  } catch {
    throw new Refused(`${what} is not base64`);
  }
  must(btoa(binary) === text, `${what} is not canonical base64`);
  return bytesOf(binary);
}

/**
 * Converts a binary string to bytes.
 *
 * @param {string} binary has one character for each byte
 */
export function bytesOf(binary) {
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < bytes.length; i++) {
    bytes[i] = binary.charCodeAt(i);
  }
  return bytes;
}

/**
 * @param {Uint8Array} bytes
 * @param {string} what
 */
export function utf8(bytes, what) {
  try {
    return STRICT_UTF8.decode(bytes);
  } catch {
    throw new Refused(`${what} is not UTF-8`);
  }
}

/**
 * @param {string} text
 * @param {string} what
 */
export function mustBePlain(text, what) {
  must(!/[\u0000-\u001f\u007f-\u009f]/.test(text), `${what} has a control character`);
}

/** @param {Uint8Array} bytes */
export function hex(bytes) {
  return bytes.reduce((text, byte) => text + HEX[byte], "");
}

/**
 * @param {Uint8Array} one
 * @param {Uint8Array} other
 */
export function equal(one, other) {
  return one.length === other.length && one.every((byte, i) => byte === other[i]);
}

/**
 * Node's synchronous `crypto.hash`, or undefined where it is unavailable. Node's WebCrypto hands each hash to another
 * thread, which takes much longer than the hash itself.
 *
 * @type {((algorithm: string, data: Uint8Array, encoding: "binary") => string) | undefined}
 */
const nodeHash = Reflect.get(globalThis, "process")?.getBuiltinModule?.("node:crypto").hash;

/**
 * @param {ArrayLike<number>[]} parts
 * @returns {Promise<Uint8Array>}
 */
export async function sha256(...parts) {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return nodeHash
    ? bytesOf(nodeHash("sha256", whole, "binary"))
    : new Uint8Array(await crypto.subtle.digest("SHA-256", whole));
}

/**
 * Reads an unsigned big-endian integer of `length` bytes at the offset `at`. Throws `Refused` if it exceeds 2^53 - 1.
 *
 * @param {Uint8Array} bytes
 * @param {number} at
 * @param {number} length
 */
export function numberAt(bytes, at, length) {
  let number = 0;
  for (let i = at; i < at + length; i++) {
    number = number * 256 + bytes[i];
  }
  must(Number.isSafeInteger(number), "a number is out of range");
  return number;
}
