// The page that checks a receipt.

import { checkBundle, isBundle } from "../console/client/verifier/bundle.js";
import { parseSigners } from "../console/client/verifier/checkpoint.js";
import { checkReceipt } from "../console/client/verifier/receipt.js";
import { Unreadable } from "../console/client/verifier/refused.js";
import { keysIn, savedJson, savedText } from "../console/client/verifier/saved.js";
import { proofOf, refusalOf, transactionOf } from "./proof.js";

const part = (id) => document.getElementById(id);
const result = part("result");
const threshold = part("threshold");

/** Puts a text where it belongs: a receipt begins with a brace, and a key does not. */
function place(text) {
  part(/^[>\s]*\{/.test(text) ? "receipt" : "key").value = text.trim();
}

async function take(files, put) {
  try {
    for (const file of files) {
      put(savedText(new Uint8Array(await file.arrayBuffer())));
    }
    keysChanged();
    if (part("receipt").value && part("key").value) {
      await check();
    } else {
      result.replaceChildren();
    }
  } catch (problem) {
    result.replaceChildren(refusalOf(problem));
  }
}

/** Asks how many signers are needed if each ledger has several. */
function keysChanged() {
  const counts = new Map();
  for (const keys of keysIn(part("key").value)) {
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

async function check() {
  result.setAttribute("aria-busy", "true");
  try {
    const receipt = savedJson(part("receipt").value);
    if (!receipt) {
      throw new Unreadable("there is no receipt yet. Paste it, or choose its file");
    }
    const keys = keysIn(part("key").value);
    if (keys.length === 0) {
      throw new Unreadable("there is no public key yet. Nothing can be proved without it");
    }
    const signers = await parseSigners(keys).catch((problem) => {
      throw new Unreadable(problem.message);
    });
    const needed = Number(threshold.value);
    result.replaceChildren(
      isBundle(receipt)
        ? transactionOf(await checkBundle(receipt, signers, needed))
        : proofOf(await checkReceipt(receipt, signers, needed)),
    );
  } catch (problem) {
    if (problem.name === "NotSupportedError") {
      unable("This browser is too old: it does not know Ed25519 signatures. Use a current one.");
      return;
    }
    result.replaceChildren(refusalOf(problem));
  } finally {
    result.removeAttribute("aria-busy");
  }
}

function unable(why) {
  result.replaceChildren();
  part("unable").textContent = why;
  part("unable").hidden = false;
  part("check").disabled = true;
}

function begin() {
  part("links").hidden = location.protocol === "file:";
  part("form").addEventListener("submit", (event) => {
    event.preventDefault();
    check();
  });
  part("key").addEventListener("input", keysChanged);
  threshold.addEventListener("input", () => result.replaceChildren());
  for (const id of ["receipt", "key"]) {
    part(id).addEventListener("input", () => result.replaceChildren());
    part(id + "-file").addEventListener("change", (event) => {
      take([...event.target.files], (text) => {
        part(id).value = text.trim();
      });
      event.target.value = ""; // so that the same file can be chosen again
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
    const files = [...event.dataTransfer.files];
    if (files.length > 0) {
      take(files, place);
    } else {
      place(event.dataTransfer.getData("text"));
      keysChanged();
    }
  });
  if (!globalThis.crypto?.subtle) {
    unable(
      "Browsers offer their cryptography only to pages from HTTPS, from localhost and from files. Save this page and open the" +
        " file, or open it over HTTPS.",
    );
  }
}

begin();
