// The page that checks an evidence file, a receipt or a bundle, with keys that the user gives.

import { failureOf, reportOf } from "blockdb/report";
import {
  checkBundle,
  checkEvidence,
  checkReceipt,
  isBundle,
  keysIn,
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

/** Counts the changes of the result, so that a slow check cannot replace a later one. */
let turn = 0;

const isHtml = (/** @type {string} */ text) => /^\s*</.test(text);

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
    for (const file of files) {
      if (file.size > FILE_BYTES_MAX) {
        throw new Unreadable(`${file.name} is larger than any proof`);
      }
      put(savedText(new Uint8Array(await file.arrayBuffer())), file.name);
    }
    if ((evidenceFile || proofField.value) && keyField.value) {
      await check();
    }
  } catch (problem) {
    show(failureOf(problem, "h2"));
  }
}

/** Asks how many signers are needed if each ledger has several. */
function keysChanged() {
  const counts = new Map();
  for (const keys of keysIn(keyField.value)) {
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
  const keys = keysIn(keyField.value);
  if (keys.length === 0) {
    throw new Unreadable("there is no public key yet. Nothing can be proved without it");
  }
  const signers = await parseSigners(keys).catch((problem) => {
    throw new Unreadable(problem.message);
  });
  const needed = Number(threshold.value);
  if (isHtml(text)) {
    const evidence = await checkEvidence(text, signers, needed);
    const known = evidence.page === part("evidence-page").getAttribute("content") ? "this release" : "sealed";
    return reportOf(evidence, evidence.foundPage === evidence.page ? known : "changed");
  }
  const json = savedJson(text);
  return isBundle(json)
    ? transactionOf(await checkBundle(json, signers, needed))
    : receiptOf(await checkReceipt(json, signers, needed));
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
