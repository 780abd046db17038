// The page that checks an evidence file, a receipt or a bundle, with keys that the user gives.

import { failureOf, reportOf } from "blockdb/report";
import {
  checkBundle,
  checkEvidence,
  checkReceipt,
  forThePast,
  isBundle,
  keysIn,
  parseGrowths,
  parseSigners,
  savedJson,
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

/** The text of the evidence file that was chosen. It is too long for the field, and must not be changed. */
let evidenceFile = "";

/** The output of prove-consistency, for what a retired key has signed. It is chosen as a second file. */
let consistency = "";

/** Counts the changes of the result, so that a slow check cannot replace a later one. */
let turn = 0;

const isHtml = (/** @type {string} */ text) => /^\s*</.test(text);
const isGrowth = (/** @type {string} */ text) => /^[>\s]*\{"old_size"/.test(text);

/** @param {unknown} [view] */
function show(view) {
  turn++;
  result.replaceChildren();
  if (view) {
    render(view, result.appendChild(document.createElement("div")));
  }
}

/** @type {(text: string, name: string) => void} */
function putProof(text, name) {
  if (isGrowth(text)) {
    consistency = text;
    return;
  }
  consistency = "";
  evidenceFile = isHtml(text) ? text : "";
  proofField.value = evidenceFile ? "" : text.trim();
  proofField.placeholder = evidenceFile ? `Evidence file ${name}` : example;
  proofField.classList.toggle("taken", evidenceFile !== "");
}

/** @param {string} text */
function putKey(text) {
  keyField.value = text.trim();
  keysChanged();
}

/** @type {typeof putProof} Puts a text where it belongs: a key begins with neither a brace nor a tag. */
const place = (text, name) => (/^[>\s]*[{<]/.test(text) ? putProof(text, name) : putKey(text));

/**
 * @param {File[]} files
 * @param {typeof putProof} put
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
      texts.push([savedText(new Uint8Array(await file.arrayBuffer())), file.name]);
    }
    // A new proof drops the consistency proof of the one before.
    for (const [text, name] of texts.sort(([one], [other]) => Number(isGrowth(one)) - Number(isGrowth(other)))) {
      put(text, name);
    }
    if ((evidenceFile || proofField.value) && keyField.value) {
      await check();
    }
  } catch (problem) {
    show(failureOf(problem, "h2"));
  }
}

/** The keys of each signer in the field. A key list may be half typed, and the check reports that. */
function typedKeys() {
  try {
    return keysIn(keyField.value);
  } catch {
    return [];
  }
}

/** Asks how many signers are needed if each ledger has several. */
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

async function checked() {
  const text = evidenceFile || proofField.value;
  if (text.trim() === "") {
    throw new Unreadable("there is no file yet. Choose one, or paste a receipt");
  }
  /** @type {Set<string>} */
  const unproved = new Set();
  const signers = await trusted(unproved).catch((problem) => {
    throw new Unreadable(problem.message);
  });
  const needed = Number(threshold.value);
  if (isHtml(text)) {
    const evidence = await checkEvidence(text, signers, needed);
    const known = part("known-pages").getAttribute("content")?.split(" ").includes(evidence.page) ? "this release" : "sealed";
    const page = evidence.foundPage === evidence.page ? known : "changed";
    return reportOf(evidence, page, page === "changed" ? undefined : doubtOf(unproved));
  }
  const json = savedJson(text);
  return isBundle(json)
    ? transactionOf(await checkBundle(json, signers, needed), doubtOf(unproved))
    : receiptOf(await checkReceipt(json, signers, needed), doubtOf(unproved));
}

/** @param {Set<string>} unproved gets what retired keys leave open */
async function trusted(unproved) {
  const keys = keysIn(keyField.value);
  if (keys.length === 0) {
    throw new Unreadable("there is no public key yet. Nothing can be proved without it");
  }
  const proofs = consistency ? parseGrowths(savedJson(consistency)) : [];
  return forThePast(await parseSigners(keys), { proofs: async () => proofs, unproved });
}

/**
 * What replaces the verdict if the file rests on a retired key.
 *
 * @param {Set<string>} unproved
 */
function doubtOf(unproved) {
  return unproved.size === 0
    ? undefined
    : html`<section class="outcome doubtful" role="status">
        <h2>Proved only in part: this rests on the word of a retired key</h2>
        ${[...unproved].map((reason) => html`<p>The ${reason}.</p>`)}
        <p>
          Ask the owner for a new file. A missing consistency proof is the output of
          <code>blockdb-cli prove-consistency --from FILE --to KEY_LIST</code>: choose it as a second file.
        </p>
      </section>`;
}

async function check() {
  show(html`<p class="row soft" role="status"><span class="spinner"></span>Checking the proofs…</p>`);
  const own = turn;
  const view = await checked().catch((problem) => failureOf(problem, "h2"));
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
    show();
    place(event.dataTransfer?.getData("text") ?? "", "");
  }
});
if (!globalThis.crypto?.subtle) {
  part("unable").textContent =
    "Browsers offer their cryptography only to pages from HTTPS, from localhost and from files. Save this page and open the" +
    " file, or open it over HTTPS.";
  part("unable").hidden = false;
  part("check").disabled = true;
}
