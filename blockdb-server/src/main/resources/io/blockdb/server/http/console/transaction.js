// All writes of the transaction or batch that an entry belongs to.

import { keyRoute } from "./client/http.js";
import { equal } from "./client/verifier/bytes.js";
import { html, nothing } from "./lit/lit-html.js";
import { Check, Mismatch } from "./marks.js";
import { address, recordAddress } from "./page.js";
import { action, heading, icon, notice, saveButton, stored, time } from "./parts.js";
import { checkList, checkRevision, inTurn, notComplete } from "./proofs.js";
import { byAuthor, naming, revisionOf } from "./revisions.js";
import { unless } from "./server.js";
import { counted } from "./text.js";
import { fieldsView } from "./values.js";

/**
 * @typedef {import("./history.js").Batch} Batch
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Revision} Revision
 * @typedef {{ledger?: string, sequence: number}} Place
 */

const SHOWN_AT_ONCE = 25;

/**
 * @param {Page} page
 * @param {Place} place
 * @param {number} skip
 * @returns {Promise<Batch>}
 */
function batchAt({ db, signal }, place, skip) {
  return db.request("ledger/batch", { query: { ...place, skip, limit: SHOWN_AT_ONCE, encoding: "base64" }, signal });
}

/**
 * Adds its value to a revision, if the user may read it. A history has no page that begins at a sequence, but a receipt has it.
 *
 * @param {Page} page
 * @param {Revision} revision
 * @returns {Promise<Revision>}
 */
async function withValue({ db, user, signal }, revision) {
  if (!user.reads(revision.table)) {
    return revision;
  }
  const { path, query } = keyRoute("receipt", revision.table, revision.key, { sequence: revision.sequence });
  /** @type {{value: string | null}} */
  const { value } = await db.request(path, { query, signal });
  return { ...revision, value: revisionOf({ value, sequence_number: revision.sequence }, revision).value };
}

/**
 * The bundle of a transaction, and an entry of it in each ledger. Undefined if the user may not see all of it.
 *
 * @param {Page} page
 * @param {string} id
 */
async function partsOf({ db, signal }, id) {
  /** @type {{parts: {outcome: {sequence: number, checkpoint: string}, entries: string[]}[]} | undefined} */
  const bundle = await unless([403], db.request(`tx/${encodeURIComponent(id)}/receipt`, { signal }));
  return bundle?.parts
    .filter(({ entries }) => entries.length > 0)
    .map(({ outcome, entries }) => ({
      ledger: outcome.checkpoint.split("\n")[0].slice(-32),
      sequence: outcome.sequence - entries.length,
    }));
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { params, signal } = page;
  const asked = { ledger: params.get("ledger") ?? undefined, sequence: Number(params.get("sequence")) };
  const [first, named] = await Promise.all([batchAt(page, asked, 0), naming(page)]);
  const id = first.tx_id;
  const parts = id === null ? undefined : await partsOf(page, id);
  const places = parts ?? [asked];
  const batches = parts ? await Promise.all(parts.map((place) => batchAt(page, place, 0))) : [first];
  const count = batches.reduce((sum, batch) => sum + batch.count, 0);
  const skips = batches.map(() => 0);
  /** @type {import("./history.js").Checked[]} */
  const writes = [];
  /** @type {Check} */
  let check;
  /** @type {string | undefined} */
  let saved;

  const bundled = (/** @type {string} */ transaction, /** @type {Revision[]} */ shown) =>
    new Check(page, async ({ receipts }) => {
      const bundle = await receipts.bundle(transaction, { signal });
      const proved = bundle.writes.filter(({ table }) => !table.startsWith("_"));
      const same = shown.every(
        ({ ledger, sequence, key }, i) =>
          proved[i]?.ledgerId === ledger && proved[i].sequence === sequence && equal(proved[i].key, key),
      );
      const own = proved.some(
        ({ ledgerId, sequence }) => ledgerId === (asked.ledger ?? first.ledger_id) && sequence === asked.sequence,
      );
      if (!same || !own || proved.length !== count) {
        throw new Mismatch("the server shows other writes than the transaction has made");
      }
      saved = bundle.json;
      return {
        state: "proved",
        label: "Nothing is missing",
        checked: [`The transaction has made exactly ${counted(count, "write")}, all or none.`],
      };
    });

  const showMore = async () => {
    const goal = Math.min(count, writes.length + SHOWN_AT_ONCE);
    for (let part = 0; part < batches.length && writes.length < goal; part++) {
      if (skips[part] < batches[part].count) {
        const { entries, ledger_id: ledger } =
          skips[part] === 0 ? batches[part] : await batchAt(page, places[part], skips[part]);
        const listed = entries.slice(0, goal - writes.length).map((entry) => named(revisionOf(entry, { ledger })));
        const revisions = await Promise.all(listed.map((revision) => inTurn(() => withValue(page, revision))));
        writes.push(...revisions.map((revision) => ({ revision, check: checkRevision(page, revision) })));
        skips[part] += revisions.length;
      }
    }
    const whole =
      id !== null && parts
        ? bundled(
            id,
            writes.map(({ revision }) => revision),
          )
        : notComplete(page, "Whether these are all writes of the batch.");
    check = checkList(
      page,
      writes.map((write) => write.check),
      [whole],
    );
  };
  await showMore();

  const opening = writes[0]?.revision;
  const below =
    opening && html`<span>${counted(count, "write")} ${byAuthor(opening)} on ${time(opening.timestamp ?? 0)}</span>`;
  const partial = first.withheld || (id !== null && !parts);
  return () => html`${heading(id === null ? "Written together" : "Transaction", {
    above: [["Tables", address("tables")]],
    below,
    actions: saved && saveButton("Save its proof", "transaction.json", () => [String(saved)]),
  })}
    ${partial ? notice("info", "There may be more writes, which your role does not include. An auditor sees all.") : nothing}
    <section class="card" aria-labelledby="writes">
      <div class="title"><h2 id="writes">Writes</h2>${check.mark()}</div>
      <ol class="timeline">
        ${writes.map(
          ({ revision, check: own }) => html`<li>
            <span class="dot">${icon(revision.deleted ? "cross" : "pen")}</span>
            <div class="happening">
              <div class="title">
                <h3><a href=${recordAddress(revision)}>${stored(revision.key)}</a></h3>
                <span class="row soft">
                  <span>${revision.deleted ? "deleted from" : "written to"} ${stored(revision.table)}</span>${own.sign()}
                </span>
              </div>
              ${revision.value ? fieldsView(revision.value) : nothing}
              ${revision.value === null && !revision.deleted ? html`<p class="soft">This value was erased.</p>` : nothing}
            </div>
          </li>`,
        )}
      </ol>
      ${writes.length < count ? html`<p>${action(page, "Show more", showMore)}</p>` : nothing}
    </section>`;
}
