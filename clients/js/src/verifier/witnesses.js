// Handles the witness cosignatures and the RFC 3161 timestamp that a checkpoint may carry. Callers must check the
// ledger's own signatures first.

import { equal, numberAt } from "./bytes.js";
import { isSigned, parseNoteKey, splitNoteKey } from "./checkpoint.js";
import { must, Refused, reading, Unreadable } from "./refused.js";

/**
 * @typedef {import("./checkpoint.js").Key & {unknown?: boolean}} Key
 * @typedef {import("./checkpoint.js").Checkpoint} Checkpoint
 * @typedef {{needed: number, members: string[]}} Group
 * @typedef {{logs: Key[], witnesses: Map<string, Key>, groups: Map<string, Group>, quorum?: Group}} Policy
 */

const LOG = 1;
const WITNESS = 4;
/** The latest valid time of a cosignature, in Unix seconds: the last second of the year 9999. */
const SECONDS_MAX = 253_402_300_799;

/**
 * Parses a witness policy: either a C2SP tlog-policy, or a whitespace-separated list of witness keys that must all have
 * cosigned. Throws `Unreadable` if the policy is invalid.
 *
 * @param {string} text
 * @returns {Promise<Policy>}
 */
export async function parsePolicy(text) {
  const lines = text
    .replace(/^\ufeff/, "")
    .split(/\r\n|\r|\n/)
    .map((line) => line.replace(/(^|[ \t])#.*/, "").match(/[^ \t]+/g) ?? []);
  const plain = lines.flat().every((word) => word.includes("+"));
  /** @type {Policy} */
  const policy = { logs: [], witnesses: new Map(), groups: new Map() };
  for (const [index, words] of lines.entries()) {
    try {
      for (const line of plain ? words.map((key) => ["witness", key, key]) : [words]) {
        await addLine(policy, line);
      }
    } catch (problem) {
      throw problem instanceof Refused
        ? new Unreadable(`line ${index + 1} of the witness policy: ${problem.message}`)
        : problem;
    }
  }
  if (plain && policy.witnesses.size > 0) {
    policy.quorum = { needed: policy.witnesses.size, members: [...policy.witnesses.keys()] };
  }
  reading(() => must(policy.quorum, "the witness policy has no line 'quorum NAME', and is no list of keys"));
  return policy;
}

/**
 * Parses a key of a witness policy. A key of an unsupported type, such as ML-DSA, is accepted as `unknown`, but never
 * counts as having signed.
 *
 * @param {string} text
 * @param {number} type the expected type byte, `LOG` or `WITNESS`
 * @returns {Promise<Key>}
 */
async function parsePolicyKey(text, type) {
  const { name, id, typed } = splitNoteKey(text);
  // Each key type defines how its key id is computed, so the id of an unknown type cannot be checked.
  const unknown = typed.length > 0 && ![LOG, WITNESS].includes(typed[0]);
  return unknown ? { name, id, bytes: typed.slice(1), unknown } : await parseNoteKey(text, type);
}

/**
 * Adds one line of a tlog-policy, given as its words, to `policy`.
 *
 * @param {Policy} policy
 * @param {string[]} words
 */
async function addLine(policy, words) {
  const { witnesses, groups } = policy;
  const [kind, name, argument, ...members] = words;
  const isKnown = (/** @type {string} */ word) => witnesses.has(word) || groups.has(word);
  if (kind === "witness" || kind === "group") {
    must(name !== "none" && !isKnown(name), `the name '${name}' is taken`);
  }
  if (kind === "log" && [2, 3].includes(words.length)) {
    policy.logs.push(await parsePolicyKey(name, LOG));
  } else if (kind === "witness" && [3, 4].includes(words.length)) {
    const key = await parsePolicyKey(argument, WITNESS);
    must(![...witnesses.values()].some(({ bytes }) => equal(bytes, key.bytes)), "a key is listed twice");
    witnesses.set(name, key);
  } else if (kind === "group" && members.length > 0) {
    const all = [...groups.values()].flatMap((group) => group.members).concat(members);
    must(members.every(isKnown), "no earlier line defines one of the members");
    must(new Set(all).size === all.length, "a member is listed twice");
    const number = /^[0-9]{1,6}$/.test(argument) ? Number(argument) : 0;
    const needed = argument === "any" ? 1 : argument === "all" ? members.length : number;
    must(needed >= 1 && needed <= members.length, `expected any, all or a number from 1 to ${members.length}`);
    groups.set(name, { needed, members });
  } else if (kind === "quorum" && words.length === 2 && !policy.quorum) {
    must(name === "none" || isKnown(name), `no earlier line defines '${name}'`);
    policy.quorum = { needed: name === "none" ? 0 : 1, members: [name] };
  } else {
    must(words.length === 0, "expected log, witness, group or one quorum, with their arguments");
  }
}

/**
 * Returns the signature bytes of each of a checkpoint's signature lines that has the key's name and id.
 *
 * @param {Checkpoint} checkpoint
 * @param {{name: string, id: string}} key
 */
function linesOf(checkpoint, key) {
  return checkpoint.signatures.filter(({ name, id }) => name === key.name && id === key.id).map(({ bytes }) => bytes);
}

/**
 * Checks that a policy's quorum of witnesses has cosigned a checkpoint, or throws `Refused`. Returns each witness that
 * cosigned, with the time of its cosignature.
 *
 * @param {Checkpoint} checkpoint the checkpoint of an already checked receipt
 * @param {Policy} policy the result of `parsePolicy`
 */
export async function checkWitnesses(checkpoint, policy) {
  let logged = policy.logs.length === 0;
  for (const key of policy.logs.filter(({ name, unknown }) => !unknown && name === checkpoint.origin)) {
    for (const line of linesOf(checkpoint, key)) {
      must(await isSigned(key, checkpoint.text, line), `the signature of key ${key.id} is wrong`);
      logged = true;
    }
  }
  must(logged, "no log of the policy has signed the checkpoint");
  /** @type {Map<string, {witness: string, time: Date}>} */
  const found = new Map();
  for (const [name, key] of policy.witnesses) {
    for (const line of key.unknown ? [] : linesOf(checkpoint, key)) {
      const seconds = line.length === 72 ? numberAt(line, 0, 8) : Number.POSITIVE_INFINITY;
      const text = `cosignature/v1\ntime ${seconds}\n${checkpoint.text}`;
      must(
        seconds <= SECONDS_MAX && (await isSigned(key, text, line.subarray(8))),
        `the cosignature of ${key.name} is wrong`,
      );
      found.set(name, found.get(name) ?? { witness: key.name, time: new Date(seconds * 1000) });
    }
  }
  const met = new Set(found.keys());
  const isMet = (/** @type {Group} */ group) => group.members.filter((one) => met.has(one)).length >= group.needed;
  for (const [name, group] of policy.groups) {
    if (isMet(group)) {
      met.add(name);
    }
  }
  const missing = [...policy.witnesses]
    .filter(([name]) => !met.has(name))
    .map(([, key]) => (key.unknown ? `${key.name} (unknown key type)` : key.name));
  must(
    policy.quorum && isMet(policy.quorum),
    `too few witnesses have cosigned the checkpoint; missing: ${missing.join(", ")}`,
  );
  return [...found.values()];
}

/**
 * Extracts a checkpoint's RFC 3161 timestamp, or throws `Refused` if there is none. The timestamp is NOT verified,
 * because WebCrypto cannot validate certificates. To verify it, save the result's `text` and `response` to files, and
 * run `openssl ts -verify -data TEXT -in RESPONSE -CAfile ROOTS`.
 *
 * @param {Checkpoint} checkpoint
 */
export function uncheckedStamp(checkpoint) {
  const [response] = linesOf(checkpoint, { name: "rfc3161", id: "00000000" });
  must(response, "the checkpoint has no time stamp");
  return { text: checkpoint.text, response };
}
