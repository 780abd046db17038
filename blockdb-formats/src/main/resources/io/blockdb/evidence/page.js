// The script embedded in an evidence file. It checks the file's data against the public keys listed in that data, and
// shows the report only if the check passes.

import { checkEvidenceData, ownSigners, Refused, Unreadable } from "blockdb/verifier";
import { html, render } from "lit-html";
import { failureOf, reportOf, titleOf } from "./report.js";

const blocks = document.querySelectorAll("#evidence");
const main = document.createElement("main");

async function check() {
  if (blocks.length !== 1) {
    throw new Refused(`the file has ${blocks.length} data blocks`);
  }
  if (!document.querySelector("style")?.sheet) {
    throw new Refused("the style of the page was changed");
  }
  if (!globalThis.crypto?.subtle) {
    throw new Error("browsers check signatures only in saved files and over HTTPS. Save this page, and open the file");
  }
  const data = (blocks[0].textContent ?? "").slice(1);
  const evidence = await checkEvidenceData(data, await ownSigners(data), 1);
  document.title = titleOf(evidence);
  return reportOf(evidence, "itself");
}

// Keep the data block in the document, so that a copy saved from the browser is still a complete evidence file.
document.body.replaceChildren(...blocks, main);
render(html`<p class="checking" role="status">Checking the proofs…</p>`, main);
check()
  // The same release wrote the data and this embedded verifier, so unreadable data must have been modified.
  .catch((problem) => failureOf(problem instanceof Unreadable ? new Refused("the data was changed") : problem))
  .then((shown) => render(shown, main));
