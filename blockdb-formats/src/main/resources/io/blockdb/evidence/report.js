// The report on an evidence file, for the file itself and for the page /check. It gets only what the verifier has returned.

import { Refused, Unreadable } from "blockdb/verifier";
import { html, nothing } from "lit-html";
import { answerOf } from "./answer.js";
import { questionInWords, SUBJECTS, serversWordIn } from "./question.js";
import { isUnchanged, isWithheld, recordOf, storiesOf, unchangedOf } from "./records.js";
import { summaryOf } from "./summary.js";
import { counted, hexOf, keyOf, stored, textOf, timeOf } from "./values.js";

export { authorInWords } from "./records.js";
export { contents, keyOf, stored } from "./values.js";

/**
 * @typedef {import("blockdb/verifier").Evidence} Evidence
 * @typedef {Evidence["parts"][number]} Part
 */

/**
 * Who has checked, and what it has found around the data. "itself": the file, with its own keys. Otherwise a page with the
 * reader's keys, and the file's HTML is that of "this release", "sealed" but unknown, or "changed" since it was sealed.
 *
 * @typedef {"itself" | "this release" | "sealed" | "changed"} Check
 */

/** @param {Evidence} evidence */
export function titleOf({ table, key, question }) {
  const name = ["Evidence", table, question ? SUBJECTS[question.kind] : (textOf(key) ?? hexOf(key))]
    .filter(Boolean)
    .join(" – ");
  return name.replace(/[\p{Cc}\p{Cf}]/gu, "").slice(0, 100);
}

/**
 * A list of names and what belongs to them. A row without contents is left out.
 *
 * @param {[string, unknown][]} rows
 */
export function factsOf(rows) {
  return html`<dl class="details">
    ${rows.map(([name, about]) => (about ? html`<div><dt>${name}</dt><dd>${about}</dd></div>` : nothing))}
  </dl>`;
}

/**
 * Only a check that has failed makes something "not valid".
 *
 * @param {unknown} problem
 * @param {"h1" | "h2"} [heading]
 */
export function failureOf(problem, heading = "h1") {
  const invalid = problem instanceof Refused && !(problem instanceof Unreadable);
  const { name, message } = problem instanceof Error ? problem : new Error(String(problem));
  const why = name === "NotSupportedError" ? "this browser is too old for Ed25519 signatures" : message.slice(0, 500);
  const text = html`${invalid ? "Not valid" : "This could not be checked"}: <span class="why">${stored(why)}</span>`;
  return html`<article class="report">
    <section class="outcome ${invalid ? "invalid" : "doubtful"}" role="alert">
      ${heading === "h1" ? html`<h1>${text}</h1>` : html`<h2>${text}</h2>`}
      <p>${invalid ? "Nothing of it is proved, so nothing is shown. Ask for the original." : "It is neither proved nor disproved."}</p>
    </section>
  </article>`;
}

/** What follows the verdict on a selection. */
const MEANINGS = {
  proved: "A write is any new value or deletion in this table and period.",
  counted: "That the table got no other write in this period is the signed word of the database.",
  filtered: "Without filters, a file shows all writes of the period.",
  unproved: "The server could have left records out.",
};

/** @type {(proved: boolean, lead: string, text: string) => unknown} */
const point = (proved, lead, text) => html`<li class=${proved ? "yes" : "no"}><b>${lead}</b> ${text}</li>`;

/**
 * @param {Evidence} evidence
 * @param {Check} check
 */
function outcomeOf({ complete, values, oneKey, key, parts, selection }, check) {
  if (check === "changed") {
    return html`<section class="outcome invalid" role="alert">
      <h2>Not valid: the file was changed after it was made</h2>
      <p>
        The page around its data is not the sealed one. Do not believe what the file shows in a browser or on paper. Its data
        is valid, and the records below come from that data.
      </p>
    </section>`;
  }
  const any = parts.some(({ revisions }) => revisions.length > 0);
  const withheld = parts.flatMap(({ revisions }) => revisions.filter(isWithheld)).length;
  const but = withheld > 0 ? `, but withholds ${counted(withheld, "value")}` : "";
  const what = oneKey
    ? "entry of this record"
    : `record or entry ${key.length > 0 ? "with this prefix" : "in this table"}`;
  const doubtful = check === "sealed" || (values && withheld > 0) || !(any || complete || selection);
  return html`<section class="outcome ${doubtful ? "doubtful" : selection && !complete ? "partly" : "valid"}" role="status">
    <h2>${check === "itself" ? "This file has passed its own check" : `${complete && !but ? "Proved" : "Verified"}: The evidence is valid for your key`}${but}</h2>
    <ul>
      ${any ? point(true, "Genuine.", `Each entry below is in the signed ledger, with its ${values && !but ? "value, " : ""}time and author.`) : nothing}
      ${
        selection
          ? point(complete, selection.sentence, MEANINGS[selection.word])
          : complete
            ? point(
                true,
                but ? "No entry is missing." : "Nothing is missing.",
                `The proofs show that the ledger had no other ${what}.`,
              )
            : point(
                false,
                "Not proved: that nothing is missing.",
                `This file has no such proof. The server’s signature over this file, its seal, shows that nobody has removed anything since, but the server could have left out some ${what}.`,
              )
      }
      ${but && values ? point(false, "Values are withheld.", "The file proves no erasure of them, and its sums lack them. Ask for a new file.") : nothing}
      ${values ? nothing : point(false, "No values.", "The maker of this file may audit the table, but not read it.")}
      ${check === "this release" ? point(true, "The page is genuine.", "The rest of the file is what this release writes.") : nothing}
      ${
        check === "sealed"
          ? point(
              false,
              "The file’s own page is not checked.",
              "It is not what this release writes. Another release may have made it, or somebody with the ledger’s key. Believe only what you see here.",
            )
          : nothing
      }
    </ul>
  </section>`;
}

/** @param {Evidence} evidence */
function cautionOf({ parts }) {
  return html`<section class="caution">
    <h2>A file can lie about its own check</h2>
    <p>
      A forger could change this page, or sign with another key. Get the ledger’s public key from a source that you trust. Then
      give key and file to the page <code>/check</code> of a BlockDB server that you trust, or run:
    </p>
    <p class="value">blockdb-cli check FILE --key KEY</p>
    ${factsOf(
      parts.map(({ shard, shards, fingerprint, sealedBy }) => [
        shards > 1 ? `Key’s fingerprint, shard ${shard}` : "Key’s fingerprint",
        html`<span class="fingerprint">${fingerprint}</span> <span class="aside">key ${sealedBy.split("+")[1]}</span>`,
      ]),
    )}
  </section>`;
}

/** @param {Part} part */
function anchorsOf({ anchors, revisions }) {
  const rows = anchors.map(({ checkpoint, accepted }) => {
    const later = revisions.filter(({ header }) => header.height >= checkpoint.size).length;
    return html`<p>
      The ledger continues the checkpoint of block ${checkpoint.size - 1}, which covers
      ${later === 0 ? "every entry here" : `all but ${counted(later, "entry", "entries")} here`}. The seal says that it went to
      ${accepted.map(({ name, time }, i) => html`${i > 0 ? ", " : ""}${stored(name)} (${timeOf(time)})`)}.
    </p>`;
  });
  return rows.length > 0 ? rows : "None in this file";
}

/** @param {Part} part */
function ledgerOf(part) {
  const { shard, shards, head, signed, answer } = part;
  return html`<section class="ledger">
    ${shards > 1 ? html`<h3>Shard ${shard} of ${shards}</h3>` : nothing}
    ${factsOf([
      ["Ledger", html`<code>${head.origin}</code>`],
      ["State", `after block ${head.size - 1}`],
      ["Blocks searched", answer && (answer.start < answer.end ? `${answer.start} to ${answer.end - 1}` : "none")],
      ["Root hash", html`<code>${head.text.split("\n")[2]}</code>`],
      ["Signed", signed > 1 && `by ${signed} of your signers`],
      ["Sealed with the key", html`<code>${part.sealedBy}</code>`],
      ["Fingerprint", html`<code>${part.fingerprint}</code>`],
      ["Anchors", anchorsOf(part)],
    ])}
  </section>`;
}

/** @param {Evidence} evidence */
function limitsOf(evidence) {
  const { parts, question } = evidence;
  const late = question ? " A late part of a transaction counts where it was written." : "";
  return html`<ul class="limits">
    ${serversWordIn(evidence).map((text) => html`<li>${text}</li>`)}
    <li>What happened after this file was made, or whether the values were true when they were written.</li>
    <li>The times, beyond the clock of the database.</li>
    <li>
      That the owner of the key has not signed another history too. Only a checkpoint that somebody else keeps shows that.
      ${
        parts.some(({ anchors }) => anchors.length > 0)
          ? html`This page does not check that the anchors have theirs. <code>check</code> checks the signatures of
              witnesses and time stamps.`
          : nothing
      }
    </li>
    ${parts.some(({ names }) => names.size > 0) ? html`<li>The names of the authors. The ledger proves their ids; the names rest on the seal.</li>` : nothing}
    ${parts.length > 1 ? html`<li>That the shards show the same moment.${late}</li>` : nothing}
  </ul>`;
}

/** @type {(evidence: Evidence, stories: import("./records.js").Story[], caution: unknown) => unknown} */
function historiesOf({ oneKey, complete }, stories, caution) {
  const unchanged = oneKey ? [] : stories.filter(isUnchanged);
  const changed = stories.filter((story) => oneKey || !isUnchanged(story));
  return html`${stories.length === 0 ? html`<p class="aside">The file has no such record.</p>` : oneKey ? nothing : summaryOf(stories, complete)}
    ${caution}
    ${changed.length > 0 ? html`<h2>${oneKey ? "History" : "Histories of the changed records"}</h2>${changed.map(recordOf)}` : nothing}
    ${unchanged.length > 0 ? html`<h2>Unchanged records</h2>${unchangedOf(unchanged)}` : nothing}`;
}

/**
 * @param {Evidence} evidence
 * @param {Check} check
 * @param {unknown} [doubt] replaces the verdict
 */
export async function reportOf(evidence, check, doubt) {
  const { table, oneKey, key, parts, question } = evidence;
  const stories = storiesOf(evidence);
  const revisions = parts.reduce((sum, part) => sum + part.revisions.length, 0);
  const caution = check === "itself" ? cautionOf(evidence) : nothing;
  const whole = key.length === 0;
  const subject = whole
    ? html`${question ? `${SUBJECTS[question.kind]} in table` : "Table"} ${stored(table)}`
    : html`${oneKey ? "Record" : "Records that begin with"} ${keyOf(key)}`;
  return html`<article class="report">
    <header>
      <p class="kind">BlockDB evidence</p>
      ${check === "itself" ? html`<h1>${subject}</h1>` : html`<h2 class="subject">${subject}</h2>`}
      <p class="summary">
        ${whole ? nothing : html`<span>Table ${stored(table)}</span>`}
        ${oneKey || question ? nothing : html`<span>${counted(stories.length, "record")}</span>`}
        ${question ? nothing : html`<span>${counted(revisions, "entry", "entries")}</span>`}
        <span>Made ${timeOf(evidence.made)}</span>
      </p>
    </header>
    ${question ? html`<section class="ledger"><h2>The question</h2>${factsOf(questionInWords(evidence, question))}</section>` : nothing}
    ${doubt ?? outcomeOf(evidence, check)}
    ${question ? [caution, await answerOf(evidence, question, stories)] : historiesOf(evidence, stories, caution)}
    <h2>${parts.length > 1 ? "Ledgers" : "Ledger"} and anchors</h2>
    ${parts.map(ledgerOf)}
    <h2>What this file does not prove</h2>
    ${limitsOf(evidence)}
  </article>`;
}
