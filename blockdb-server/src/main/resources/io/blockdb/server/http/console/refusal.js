// The page that replaces the console's content when the server contradicts the pinned public key or checkpoint.

import { LedgerConflictError, StaleCheckpointError } from "./client/index.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { icon, saveButton } from "./parts.js";
import { explained } from "./text.js";

/** @param {import("./client/index.js").UnprovedError} error */
export function refusalView(error) {
  const rewritten = error instanceof LedgerConflictError || error instanceof StaleCheckpointError;
  const evidence = error instanceof LedgerConflictError ? [error.remembered, "\n", error.received] : [error.evidence];
  return () => html`<section class="card refusal bad">
    <span class="disc">${icon("cross")}</span>
    <h1 tabindex="-1">
      ${rewritten ? "This server has rewritten its history" : "This server does not prove that it has your pinned key"}
    </h1>
    <p>
      ${
        rewritten
          ? html`Its history does not continue the checkpoint that this browser has pinned. Records were changed or removed,
              or an older backup was restored.`
          : "It may be another database, or its key may have been replaced."
      }
      So the console shows none of its records.
    </p>
    <p>Save what the server has sent, and ask the owner of the database for an explanation.</p>
    <p class="row">
      ${error.evidence ? saveButton("Save the contradiction", "contradiction.txt", () => evidence) : nothing}
      <a class="button" href=${address("trust")}>See what is pinned</a>
    </p>
    <details><summary>Technical details</summary><p class="soft">${explained(error)}</p></details>
  </section>`;
}
