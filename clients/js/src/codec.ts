import { base64 } from "./verifier/bytes.js";

/** A key or a value. A string stands for its UTF-8. */
export type Bytes = string | Uint8Array;

const STRING_OR_NUMBER_OR_COLON = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|:/g;

export function toBytes(given: Bytes, what: string): Uint8Array {
  if (ArrayBuffer.isView(given)) {
    return new Uint8Array(given.buffer, given.byteOffset, given.byteLength);
  }
  if (typeof given !== "string") {
    throw new TypeError(`${what} must be a string or a Uint8Array, but its type is ${typeof given}`);
  }
  if (/\p{Surrogate}/u.test(given)) {
    throw new TypeError(`${what} has a lone surrogate, which UTF-8 cannot encode: give it as a Uint8Array`);
  }
  return new TextEncoder().encode(given);
}

export function toKey(given: Bytes): Uint8Array {
  const key = toBytes(given, "a key");
  if (key.length === 0) {
    throw new TypeError("a key must not be empty");
  }
  return key.slice();
}

export function toBase64(bytes: Uint8Array): string {
  let binary = "";
  for (let at = 0; at < bytes.length; at += 8192) {
    binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 8192));
  }
  return btoa(binary);
}

export function toText(bytes: Uint8Array): string {
  return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
}

/** Compares keys as the server orders them. */
export function compare(one: Uint8Array, other: Uint8Array): number {
  const at = one.findIndex((byte, i) => byte !== other[i]);
  return at < 0 || at >= other.length ? one.length - other.length : one[at] - other[at];
}

function exactNumber(literal: string): number {
  const digits = (text: string) => /[1-9](?:\d*[1-9])?/.exec(text.split(/e/i)[0].replace(".", ""))?.[0];
  const number = Number(literal);
  if (digits(String(number)) !== digits(literal)) {
    throw new RangeError(`a JavaScript number cannot hold ${literal}: use json(String), or give json a decimal type`);
  }
  return number;
}

/** Like `JSON.parse`, but it loses nothing: `number` converts the text of each number, and a doubled name is refused. */
export function parseJson(text: string, number: (literal: string) => unknown = exactNumber): unknown {
  JSON.parse(text); // The expression below takes only valid JSON apart correctly.
  const literals: string[] = [];
  let names = 1; // The reviver also sees the whole text under a name.
  const indexed = text.replace(STRING_OR_NUMBER_OR_COLON, (token) => {
    names += token === ":" ? 1 : 0;
    return /^[":]/.test(token) ? token : String(literals.push(token) - 1);
  });
  const parsed = JSON.parse(indexed, function (_name, value) {
    names -= Array.isArray(this) ? 0 : 1;
    return typeof value === "number" ? number(literals[value]) : value;
  });
  if (names !== 0) {
    throw new SyntaxError("an object in the JSON has a name twice");
  }
  return parsed;
}

/** A JSON object of an answer. Its methods throw if a field is missing or has another type. */
export class Fields {
  readonly all: Record<string, unknown>;

  constructor(json: unknown) {
    if (typeof json !== "object" || json === null || Array.isArray(json)) {
      throw new TypeError("expected a JSON object");
    }
    this.all = json as Record<string, unknown>;
  }

  static ofSuccess(text: string, number?: (literal: string) => unknown): Fields {
    const fields = new Fields(parseJson(text, number));
    fields.#take("success", fields.all.success === true);
    return fields;
  }

  #take<T>(name: string, fits: boolean): T {
    if (!fits) {
      throw new TypeError(`the field ${name} is missing or wrong; the server may have another version`);
    }
    return this.all[name] as T;
  }

  has(name: string): boolean {
    return this.all[name] !== undefined && this.all[name] !== null;
  }

  text(name: string, form = /^/): string {
    const text = this.all[name];
    return this.#take(name, typeof text === "string" && form.test(text));
  }

  count(name: string): number {
    return this.#take(name, Number.isSafeInteger(this.all[name]) && Number(this.all[name]) >= 0);
  }

  textIfAny(name: string): string | undefined {
    return this.has(name) ? this.text(name) : undefined;
  }

  countIfAny(name: string): number | undefined {
    return this.has(name) ? this.count(name) : undefined;
  }

  bytes(name: string): Uint8Array {
    const encoding = this.text("encoding", /^(base64|text)$/);
    return encoding === "base64" ? base64(this.all[name], name) : toBytes(this.text(name), name);
  }

  list(name: string): Fields[] {
    return this.#take<unknown[]>(name, Array.isArray(this.all[name])).map((item) => new Fields(item));
  }
}
