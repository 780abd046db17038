// Verifies Ed25519 signatures as LEDGER.md defines them: RFC 8032, 5.1.7, without the cofactor.

import { hex } from "./bytes.js";

/** @typedef {{x: bigint, y: bigint, z: bigint}} CurvePoint a point in projective coordinates */

const FIELD_PRIME = 2n ** 255n - 19n;
const GROUP_ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;
const CURVE_D = 0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3n;
const BASE_POINT_Y = 0x6666666666666666666666666666666666666666666666666666666666666658n;
/** An encoded point is its y, with the lowest bit of its x in this bit. */
const SIGN_BIT = 2n ** 255n;

/** The y coordinates of the points of small order (dividing 8). */
const SMALL_ORDER = [
  0n,
  1n,
  FIELD_PRIME - 1n,
  0x7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7n,
  0x05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826n,
];

/**
 * Returns whether a public key is canonical and not of small order. Anybody can forge signatures for a key of small
 * order.
 *
 * @param {Uint8Array} publicKey
 */
export function isSafeKey(publicKey) {
  const y = littleEndian(publicKey) % SIGN_BIT;
  return y < FIELD_PRIME && !SMALL_ORDER.includes(y);
}

/**
 * Returns whether a signature is valid. Throws if the runtime lacks Ed25519, or cannot import the key.
 *
 * @param {Uint8Array} publicKey a key for which `isSafeKey` holds
 * @param {Uint8Array} message
 * @param {Uint8Array} signature
 */
export async function verifyEd25519(publicKey, message, signature) {
  // Node.js 26 rejects every R of small order, and other runtimes do not. All verifiers must reach the same verdict.
  if (signature.length === 64 && SMALL_ORDER.includes(littleEndian(signature.subarray(0, 32)) % SIGN_BIT)) {
    return holdsEquation(publicKey, message, signature);
  }
  const imported = await crypto.subtle.importKey("raw", publicKey.slice(), { name: "Ed25519" }, false, ["verify"]);
  return crypto.subtle.verify({ name: "Ed25519" }, imported, signature.slice(), message.slice());
}

/**
 * Returns whether S is below the group order, and R is the encoding of [S]B - [k]A. All inputs are public, so this need
 * not run in constant time.
 *
 * @param {Uint8Array} publicKey
 * @param {Uint8Array} message
 * @param {Uint8Array} signature
 */
async function holdsEquation(publicKey, message, signature) {
  const r = signature.subarray(0, 32);
  const s = littleEndian(signature.subarray(32));
  const base = decodePoint(BASE_POINT_Y);
  const negatedKey = decodePoint(littleEndian(publicKey) ^ SIGN_BIT);
  if (!base || !negatedKey || s >= GROUP_ORDER) {
    return false;
  }
  const digest = await crypto.subtle.digest("SHA-512", new Uint8Array([...r, ...publicKey, ...message]));
  const k = littleEndian(new Uint8Array(digest)) % GROUP_ORDER;
  return encodePoint(addPoints(multiplyPoint(s, base), multiplyPoint(k, negatedKey))) === littleEndian(r);
}

/**
 * Recovers x from y (RFC 8032, 5.1.3). Returns undefined if the curve has no such point.
 *
 * @param {bigint} encoded a canonical encoding, whose x is not 0
 * @returns {CurvePoint | undefined}
 */
function decodePoint(encoded) {
  const y = encoded % SIGN_BIT;
  const square = inField((y * y - 1n) * fieldPower(CURVE_D * y * y + 1n, FIELD_PRIME - 2n));
  const root = fieldPower(square, (FIELD_PRIME + 3n) / 8n);
  const x = [root, inField(root * fieldPower(2n, (FIELD_PRIME - 1n) / 4n))].find((x) => inField(x * x) === square);
  return x === undefined ? undefined : { x: x % 2n === encoded / SIGN_BIT ? x : FIELD_PRIME - x, y, z: 1n };
}

/** @param {CurvePoint} point */
function encodePoint({ x, y, z }) {
  const inverse = fieldPower(z, FIELD_PRIME - 2n);
  return inField(y * inverse) + (inField(x * inverse) % 2n) * SIGN_BIT;
}

/**
 * The addition law of a twisted Edwards curve with a = -1. It is complete, so it also doubles a point.
 *
 * @param {CurvePoint} p
 * @param {CurvePoint} q
 * @returns {CurvePoint}
 */
function addPoints(p, q) {
  const xx = inField(p.x * q.x);
  const yy = inField(p.y * q.y);
  const zz = inField(p.z * q.z);
  const cross = inField(CURVE_D * xx * yy);
  const xDenominator = inField(zz * zz + cross);
  const yDenominator = inField(zz * zz - cross);
  return {
    x: inField(zz * (p.x * q.y + p.y * q.x) * yDenominator),
    y: inField(zz * (yy + xx) * xDenominator),
    z: inField(xDenominator * yDenominator),
  };
}

/**
 * @param {bigint} scalar
 * @param {CurvePoint} point
 */
function multiplyPoint(scalar, point) {
  let product = { x: 0n, y: 1n, z: 1n };
  for (const bit of scalar.toString(2)) {
    product = addPoints(product, product);
    if (bit === "1") {
      product = addPoints(product, point);
    }
  }
  return product;
}

/**
 * @param {bigint} base
 * @param {bigint} exponent
 */
function fieldPower(base, exponent) {
  let power = 1n;
  for (const bit of exponent.toString(2)) {
    power = inField(power * power * (bit === "1" ? base : 1n));
  }
  return power;
}

/** @param {bigint} number */
function inField(number) {
  return ((number % FIELD_PRIME) + FIELD_PRIME) % FIELD_PRIME;
}

/** @param {Uint8Array} bytes */
function littleEndian(bytes) {
  return BigInt("0x" + hex(Uint8Array.from(bytes).reverse()));
}
