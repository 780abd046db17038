// The script of the /check page, which verifies an evidence file, a receipt or a bundle in the browser, against public
// keys and checkpoints that the user supplies.

import { failureOf, reportOf, stored } from "blockdb/report";
import {
  checkBundle,
  checkEvidence,
  checkReceipt,
  compareKept,
  forThePast,
  isBundle,
  keysIn,
  parseCheckpoint,
  parseGrowths,
  parseSigners,
  Refused,
  savedJson,
  savedNotes,
  savedText,
  Unreadable,
} from "blockdb/verifier";
import { html, render } from "lit-html";
import { showLogin } from "../console/session.js";
import { receiptOf, transactionOf } from "./receipts.js";

const FILE_BYTES_MAX = 64 << 20;

const part = (/** @type {string} */ id) => /** @type {HTMLInputElement} */ (document.getElementById(id));
const [result, threshold, proofField, keyField] = [part("result"), part("threshold"), part("receipt"), part("key")];
const example = proofField.placeholder;

/**
 * The text of the chosen evidence file, or empty. It is kept outside the text area, because it is too long for that and
 * must not be altered.
 */
let evidenceFile = "";
let evidenceName = "";

/**
 * The optional checkpoint and consistency proof files that the user has added, parsed, and keyed by the file's text.
 * @type {Map<string, import("blockdb/src/verifier/kept.js").Kept & {name: string}>}
 */
const keptFiles = new Map();

/** Incremented whenever the result area is redrawn, so that a slow check cannot overwrite a later result. */
let turn = 0;

const isHtml = (/** @type {string} */ text) => /^\s*</.test(text);
const isGrowth = (/** @type {string} */ text) => /^[>\s]*\{"old_size"/.test(text);
const isKept = (/** @type {string} */ text) => isGrowth(text) || savedNotes(text).length > 0;

/**
 * Returns whether the text is JSON or HTML, and therefore a file to check rather than a public key.
 * @param {string} text
 */
const isProof = (text) => /^[>\s]*[{<]/.test(text);

/**
 * Returns whether the text is a witness policy, a witness's public key (key type 4) or time-stamping certificates. This
 * page supports none of them.
 * @param {string} text
 */
const namesEndorsers = (text) =>
  !isProof(text) && /^\s*(witness|quorum) |\+[0-9a-f]{8}\+B[A-P]\S{42}|BEGIN CERTIFICATE/m.test(text);
const NO_WITNESSES =
  "This page checks no witnesses and no time stamps: run 'blockdb-cli check' with --witnesses or --stamp-ca";

/**
 * Renders a template in the result area, or clears that area if there is no template.
 * @param {unknown} [view]
 */
function show(view) {
  turn++;
  result.replaceChildren();
  if (view) {
    render(view, result.appendChild(document.createElement("div")));
  }
}

/**
 * Makes the text the file to check. JSON goes into the text area, and an evidence file into `evidenceFile`.
 * @type {(text: string, name: string) => void}
 */
function putProof(text, name) {
  evidenceFile = isHtml(text) ? text : "";
  evidenceName = name;
  proofField.value = evidenceFile ? "" : text.trim();
  proofField.placeholder = evidenceFile ? `Evidence file ${name}` : example;
  proofField.classList.toggle("taken", evidenceFile !== "");
}

/** @param {string} text */
function putKey(text) {
  keyField.value = text.trim();
  keysChanged();
}

/**
 * Parses a file with checkpoints or consistency proofs, and adds it to `keptFiles`.
 * @type {typeof putProof}
 */
function putKept(text, name) {
  if (!isKept(text)) {
    throw new Unreadable(`${name} is neither a checkpoint nor a consistency proof`);
  }
  try {
    const proofs = isGrowth(text) ? parseGrowths(savedJson(text)) : [];
    keptFiles.set(text, { name, proofs, checkpoints: savedNotes(text).map(parseCheckpoint) });
  } catch (problem) {
    throw problem instanceof Refused ? new Unreadable(`${name} is damaged: ${problem.message}`) : problem;
  }
  listKept();
}

function listKept() {
  const remove = (/** @type {string} */ text) => {
    keptFiles.delete(text);
    listKept();
    checkIfReady();
  };
  const items = [...keptFiles].map(
    ([text, { name, checkpoints }]) => html`<li class="row">
      ${stored(name)}
      <span class="quiet">${checkpoints.length > 0 ? `checkpoint of block ${checkpoints.map(({ size }) => size - 1).join(", ")}` : "consistency proof"}</span>
      <button type="button" aria-label="Remove ${name}" @click=${() => remove(text)}>Remove</button>
    </li>`,
  );
  render(items, part("kept"));
}

const checkIfReady = () => ((evidenceFile || proofField.value) && keyField.value ? check() : show());

/**
 * Takes dropped text as the file to check or as public keys, depending on its content.
 * @type {typeof putProof}
 */
function place(text, name) {
  // Whoever supplied the file to check also supplies consistency proofs. Keys in a file that is named like such a proof
  // must not replace the keys that the user trusts.
  if (!isProof(text) && ![text.trim().replaceAll("\r\n", "\n"), ""].includes(keyField.value.trim())) {
    throw new Unreadable(`${name} would replace your keys. If you want that, empty their field first`);
  }
  (isProof(text) ? putProof : putKey)(text, name);
}

/**
 * Reads chosen or dropped files, and runs the check once both a proof and keys are present. Shows any error in the
 * result area.
 * @param {File[]} files
 * @param {typeof putProof} put receives each file that is neither a checkpoint nor a consistency proof
 */
async function take(files, put) {
  show();
  try {
    /** @type {[string, string][]} */
    const texts = [];
    for (const file of files) {
      if (file.size > FILE_BYTES_MAX) {
        throw new Unreadable(`${file.name} is larger than any proof`);
      }
      const text = savedText(new Uint8Array(await file.arrayBuffer()));
      if (text.trim() === "") {
        throw new Unreadable(`${file.name} is empty. The command that wrote it may have failed: ask for its message`);
      }
      texts.push([text, file.name]);
    }
    const endorsers = texts.find(([text]) => namesEndorsers(text));
    if (endorsers) {
      throw new Unreadable(`${endorsers[1]} cannot be used here. ${NO_WITNESSES}`);
    }
    // Accept at most one file to check and one key file. Otherwise the verdict on the last file would seem to cover all
    // of them.
    const others = texts.filter(([text]) => !isKept(text));
    if (new Set(others.map(([text]) => isProof(text))).size < others.length) {
      throw new Unreadable(
        `give one file to check and one file of keys at a time. You gave ${others.map(([, name]) => name).join(", ")}`,
      );
    }
    for (const [text, name] of texts) {
      (isKept(text) ? putKept : put)(text, name);
    }
    await checkIfReady();
  } catch (problem) {
    show(failureOf(problem, "h2"));
  }
}

/**
 * Returns the public keys in the key field, grouped by signer. Returns none for a malformed (perhaps half-typed) key
 * list, which the check itself reports.
 */
function typedKeys() {
  try {
    return keysIn(keyField.value);
  } catch {
    return [];
  }
}

/**
 * Shows the field for the required number of signers, but only if the entered keys give every ledger several signers.
 */
function keysChanged() {
  const counts = new Map();
  for (const keys of typedKeys()) {
    for (const ledger of new Set(keys.map((key) => key.split("+")[0]))) {
      counts.set(ledger, (counts.get(ledger) ?? 0) + 1);
    }
  }
  const signers = counts.size === 0 ? 1 : Math.min(...counts.values());
  part("threshold-field").hidden = signers < 2;
  threshold.max = String(signers);
  if (signers < 2) {
    threshold.value = "1";
  }
}

/**
 * A pair of states of one ledger, each given by its block count, that a check has compared for consistency.
 * @typedef {{size: number}[]} Link
 */

/**
 * Returns notices about input that the check has ignored: consistency proofs that fit none of the `links`, and
 * cosignatures on the user's checkpoints.
 * @param {Link[]} links
 */
function unusedOf(links) {
  const isUsed = (/** @type {{from: number, to: number}} */ { from, to }) =>
    links.some(([one, other]) => from === Math.min(one.size, other.size) && to === Math.max(one.size, other.size));
  return [...keptFiles.values()].flatMap(({ name, proofs, checkpoints }) => {
    if (proofs.length > 0 && !proofs.some(isUsed)) {
      return html`<p class="notice"><span>${stored(name)} was not used: it links this file to none of your checkpoints or retired keys.</span></p>`;
    }
    return checkpoints.some(({ origin, signatures }) => signatures.some((line) => line.name !== origin))
      ? html`<p class="notice"><span>In ${stored(name)}, only the ledger’s own signatures were checked. ${NO_WITNESSES}.</span></p>`
      : [];
  });
}

/**
 * Returns one sentence for each of the user's checkpoints of the ledger, saying up to which block the checked file
 * agrees with it. All are listed, because a recent checkpoint is no substitute for the one saved when the books were
 * closed.
 * @param {{origin: string, size: number}} head the checked file's checkpoint, which `compareKept` has accepted
 * @param {string} subject
 */
function agreementOf(head, subject) {
  return [...keptFiles.values()].flatMap(({ name, checkpoints }) =>
    checkpoints
      .filter(({ origin }) => origin === head.origin)
      .map(
        ({ size }) =>
          html`<p>${subject} agrees with your checkpoint ${stored(name)} up to block ${Math.min(size, head.size) - 1}.</p>`,
      ),
  );
}

/**
 * Verifies the evidence file, bundle or receipt in the form, and returns the template of the result. Throws if the
 * input is unreadable or invalid.
 * @param {Link[]} links receives each pair of ledger states that the check compares
 */
async function checked(links) {
  const text = evidenceFile || proofField.value;
  if (text.trim() === "") {
    throw new Unreadable("there is no file yet. Choose one, or paste a receipt");
  }
  const files = [...keptFiles.values()];
  const kept = { checkpoints: files.flatMap((file) => file.checkpoints), proofs: files.flatMap((file) => file.proofs) };
  /**
   * The reasons why signatures by retired keys are inconclusive. The verifier adds them.
   * @type {Set<string>}
   */
  const unproved = new Set();
  const given = await trusted().catch((problem) => {
    throw new Unreadable(problem.message);
  });
  const signers = forThePast(given, {
    proofs: async (checkpoint, end) => {
      links.push([checkpoint, end]);
      return kept.proofs;
    },
    unproved,
  });
  const noteLinks = (/** @type {{origin: string, size: number}} */ head) =>
    links.push(...kept.checkpoints.filter(({ origin }) => origin === head.origin).map((own) => [own, head]));
  const needed = Number(threshold.value);
  if (isHtml(text)) {
    const evidence = await checkEvidence(text, signers, needed, kept);
    evidence.parts.map(({ head }) => head).forEach(noteLinks);
    const isKnown = part("known-pages").getAttribute("content")?.split(" ").includes(evidence.page);
    return reportOf(evidence, evidence.foundPage !== evidence.page ? "changed" : isKnown ? "release" : "foreign", {
      name: evidenceName,
      agreement: evidence.parts.map(({ head, shard, shards }) =>
        agreementOf(head, shards > 1 ? `Shard ${shard}` : "The file"),
      ),
    });
  }
  const json = savedJson(text);
  if (isBundle(json)) {
    if (kept.checkpoints.length > 0) {
      throw new Unreadable(
        "only an evidence file or a receipt can be compared with a checkpoint. Remove the checkpoint",
      );
    }
    return transactionOf(await checkBundle(json, signers, needed), doubtOf(unproved));
  }
  const receipt = await checkReceipt(json, signers, needed);
  noteLinks(receipt.checkpoint);
  await compareKept([receipt.checkpoint], kept, signers, needed);
  const agreement = kept.checkpoints.length > 0 && agreementOf(receipt.checkpoint, "The file");
  return receiptOf(receipt, doubtOf(unproved), agreement);
}

async function trusted() {
  const keys = keysIn(keyField.value);
  if (keys.length === 0) {
    throw new Unreadable("there is no public key yet. Nothing can be proved without it");
  }
  return parseSigners(keys);
}

/**
 * Returns the warning that replaces the verdict if a receipt or bundle depends on a retired key's signature alone.
 * Returns undefined if `unproved` is empty.
 * @param {Set<string>} unproved
 */
function doubtOf(unproved) {
  return unproved.size === 0
    ? undefined
    : html`<section class="outcome doubtful" role="status">
        <h2>Open: this rests on the word of a retired key</h2>
        ${[...unproved].map((reason) => html`<p>The ${reason}.</p>`)}
        <p>
          Ask the owner for a new file, or for the output of
          <code>blockdb-cli prove-consistency --from FILE --to KEY_LIST</code>, and add that above.
        </p>
      </section>`;
}

async function check() {
  show(html`<p class="row soft" role="status"><span class="spinner"></span>Checking the proofs…</p>`);
  const own = turn;
  /** @type {Link[]} */
  const links = [];
  const view = await checked(links).then(
    (found) => [unusedOf(links), found],
    (problem) => failureOf(problem, "h2"),
  );
  if (own === turn) {
    show(view);
    result.focus({ preventScroll: true });
    result.scrollIntoView({ block: "nearest" });
  }
}

part("links").hidden = location.protocol === "file:";
showLogin(/** @type {HTMLAnchorElement} */ (document.getElementById("login")), "check");
part("form").addEventListener("submit", (event) => {
  event.preventDefault();
  check();
});
proofField.addEventListener("input", () => evidenceFile && putProof(proofField.value, ""));
keyField.addEventListener("input", keysChanged);
for (const field of [proofField, keyField, threshold]) {
  field.addEventListener("input", () => show());
}
for (const [chooser, put] of /** @type {const} */ ([
  [part("receipt-file"), putProof],
  [part("key-file"), putKey],
  [part("kept-file"), putKept],
])) {
  chooser.addEventListener("change", () => {
    take([...(chooser.files ?? [])], put);
    chooser.value = ""; // so that the same file can be chosen again
  });
}
addEventListener("dragover", (event) => {
  event.preventDefault();
  document.body.classList.add("dropping");
});
addEventListener("dragleave", () => document.body.classList.remove("dropping"));
addEventListener("drop", (event) => {
  event.preventDefault();
  document.body.classList.remove("dropping");
  const files = [...(event.dataTransfer?.files ?? [])];
  if (files.length > 0) {
    take(files, place);
  } else {
    take([new File([event.dataTransfer?.getData("text") ?? ""], "Dropped text")], place);
  }
});
// The Web Crypto API exists only in a secure context.
if (!globalThis.crypto?.subtle) {
  part("unable").textContent =
    "Browsers offer their cryptography only to pages from HTTPS, from localhost and from files. Save this page and open the" +
    " file, or open it over HTTPS.";
  part("unable").hidden = false;
  part("check").disabled = true;
}
