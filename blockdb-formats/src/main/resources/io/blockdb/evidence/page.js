// The script of an evidence file: checks the data with the keys that it names, and shows only what has passed.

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

// The data stays, so that the browser can save the page again.
document.body.replaceChildren(...blocks, main);
render(html`<p class="checking" role="status">Checking the proofs…</p>`, main);
check()
  // This verifier was written together with the data. So data that it cannot read was changed.
  .catch((problem) => failureOf(problem instanceof Unreadable ? new Refused("the data was changed") : problem))
  .then((shown) => render(shown, main));
