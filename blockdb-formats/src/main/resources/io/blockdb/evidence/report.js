// Renders the report on an evidence file, both in the file itself and in check.html. Its only input from the file is
// the verifier's result.

import { storiesOf } from "blockdb/src/verifier/rows.js";
import { CLAIMS, LIMITS, Refused, Unreadable } from "blockdb/verifier";
import { html, nothing } from "lit-html";
import { answerOf } from "./answer.js";
import { questionInWords, SUBJECTS } from "./question.js";
import { isUnchanged, recordOf, unchangedOf } from "./records.js";
import { summaryOf } from "./summary.js";
import { counted, hexOf, keyOf, stored, textOf, timeOf } from "./values.js";

export { authorInWords } from "./records.js";
export { contents, keyOf, stored } from "./values.js";

/**
 * @typedef {import("blockdb/verifier").Evidence} Evidence
 * @typedef {Evidence["parts"][number]} Part
 */

/**
 * Says who checked an evidence file, and how far the file's HTML can be trusted. "itself" means that the file checked
 * itself with its own keys. The other values come from a separate page with the reader's keys:
 * - "release": the HTML is that of a known release.
 * - "foreign": the HTML is as sealed, but unknown.
 * - "changed": the HTML was modified after sealing.
 *
 * @typedef {"itself" | "release" | "foreign" | "changed"} Check
 */

/**
 * Returns the document title for an evidence file, without control characters.
 *
 * @param {Evidence} evidence
 */
export function titleOf({ table, key, question }) {
  const name = ["Evidence", table, question ? SUBJECTS[question.kind] : (textOf(key) ?? hexOf(key))]
    .filter(Boolean)
    .join(" – ");
  return name.replace(/[\p{Cc}\p{Cf}]/gu, "").slice(0, 100);
}

/**
 * Renders pairs of label and content as a definition list. A pair with falsy content is omitted.
 *
 * @param {[string, unknown][]} rows
 */
export function factsOf(rows) {
  return html`<dl class="details">
    ${rows.map(([name, about]) => (about ? html`<div><dt>${name}</dt><dd>${about}</dd></div>` : nothing))}
  </dl>`;
}

/**
 * Renders an error from the verifier. A failed check is shown as "Not valid". Any other error, such as unreadable
 * input, is shown as "could not be checked".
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

const CHANGED = html`<section class="outcome invalid" role="alert">
  <h2>Not valid: the file was changed after it was made</h2>
  <p>
    The page around its data is not the sealed one. Do not believe what the file shows in a browser or on paper. Its data is
    valid, and the records below come from that data.
  </p>
</section>`;

const FOREIGN = html`<section class="outcome doubtful" role="alert">
  <h2>Believe only what you see here</h2>
  <p>The file’s own page is unknown. A newer release may have made it, or somebody with the ledger’s key.</p>
</section>`;

const TONES = { tick: "valid", signed: "partly", old: "partly", open: "doubtful" };

/**
 * Renders the verdict's headline and claims. The headline's check mark is removed, because the style sheet draws it.
 *
 * @type {(evidence: Evidence, agreement: unknown) => unknown}
 */
function verdictView({ verdict: { mark, headline, claims } }, agreement) {
  return html`<section class="outcome ${TONES[mark]}" role="status">
    <h2>${stored(headline.replace(/^✓ /, ""))}</h2>
    <dl class="claims">
      ${CLAIMS.map(([id, name]) => {
        const { word, text } = claims[id];
        return html`<div><dt>${name}</dt><dd class=${word}><b>${word}</b></dd><dd>${text}</dd></div>`;
      })}
    </dl>
    ${agreement}
  </section>`;
}

/**
 * Renders a warning that the file contains records outside its query result. The warning lists their keys, never their
 * values.
 *
 * @param {Evidence} evidence
 */
function disclosureOf({ revealedRecords: records }) {
  const values = records.reduce((sum, record) => sum + record.values, 0);
  return html`<section class="caution" role="alert">
    <h2>This file discloses ${counted(records.length, "record")} outside its answer</h2>
    <p>
      Its data has their times, authors and ${counted(values, "value")} in clear text. That does not affect the verdict. Do not pass
      this file on. Ask its owner for a new one, from a release after 0.5.0.
    </p>
    <p>${records.map(({ key }, i) => html`${i > 0 ? ", " : ""}${keyOf(key)}`)}</p>
  </section>`;
}

/**
 * Renders the warning that a file's check of itself can be forged, with the fingerprints of the keys that sealed the
 * file.
 *
 * @param {Evidence} evidence
 */
function cautionOf({ parts }) {
  return html`<section class="caution">
    <h2>This file has checked itself, and a file can lie about its own check</h2>
    <p>
      A forger could change this page, or sign with another key. Get the ledger’s public key from a source that you trust. Then
      give key and file to <code>check.html</code> from your own copy of BlockDB, or run:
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

/**
 * Renders the anchored checkpoints of one ledger, and how many of the file's entries each one covers.
 *
 * @param {Part} part
 */
function anchorsOf({ anchors, revisions }) {
  const rows = anchors.map(({ checkpoint, accepted }) => {
    const later = revisions.filter(({ header }) => header.height >= checkpoint.size).length;
    return html`<p>
      The ledger continues the checkpoint of block ${checkpoint.size - 1}, which covers
      ${later === 0 ? "every entry here" : `all but ${counted(later, "entry", "entries")} here`}. The server says that it went to
      ${accepted.map(({ name, time }, i) => html`${i > 0 ? ", " : ""}${stored(name)} (${timeOf(time)})`)}.
    </p>`;
  });
  return rows.length > 0 ? rows : "None in this file";
}

/**
 * Renders the details of one ledger: its checkpoint, the key that sealed its data, and its anchors.
 *
 * @param {Part} part
 */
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

/**
 * Renders an evidence file that has whole histories instead of a query: a summary, the changed records, and the
 * unchanged ones.
 *
 * @type {(evidence: Evidence, stories: import("./records.js").Story[]) => unknown}
 */
function historiesOf({ oneKey, complete }, stories) {
  const unchanged = oneKey ? [] : stories.filter(isUnchanged);
  const changed = stories.filter((story) => oneKey || !isUnchanged(story));
  return html`${stories.length === 0 ? html`<p class="aside">The file has no such record.</p>` : oneKey ? nothing : summaryOf(stories, complete)}
    ${changed.length > 0 ? html`<h2>${oneKey ? "History" : "Histories of the changed records"}</h2>${changed.map(recordOf)}` : nothing}
    ${unchanged.length > 0 ? html`<h2>Unchanged records</h2>${unchangedOf(unchanged)}` : nothing}`;
}

/**
 * Renders the complete report on a checked evidence file.
 *
 * @param {Evidence} evidence
 * @param {Check} check
 * @param {{name?: string, agreement?: unknown}} [given] the file's name, and a rendered note on how the file agrees
 *     with the reader's own checkpoints
 */
export async function reportOf(evidence, check, { name, agreement } = {}) {
  const { table, oneKey, key, parts, question } = evidence;
  const stories = storiesOf(parts);
  const revisions = parts.reduce((sum, part) => sum + part.revisions.length, 0);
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
        ${name ? html`<span>File ${stored(name)}</span>` : nothing}
      </p>
    </header>
    ${check === "foreign" ? FOREIGN : nothing}
    ${check === "changed" ? CHANGED : verdictView(evidence, agreement)}
    ${evidence.revealedRecords.length > 0 ? disclosureOf(evidence) : nothing}
    ${check === "itself" ? cautionOf(evidence) : nothing}
    ${question ? html`<section class="ledger"><h2>The question</h2>${factsOf(questionInWords(evidence, question))}</section>` : nothing}
    ${question ? await answerOf(evidence, question, stories) : historiesOf(evidence, stories)}
    <h2>${parts.length > 1 ? "Ledgers" : "Ledger"} and anchors</h2>
    ${parts.map(ledgerOf)}
    <h2>Limits of every file</h2>
    <p class="limits">${LIMITS}</p>
  </article>`;
}
