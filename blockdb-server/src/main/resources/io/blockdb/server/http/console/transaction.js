// The page that shows all writes of the transaction or batch to which an entry belongs.

import { UnprovedError } from "./client/index.js";
import { html, nothing } from "./lit/lit-html.js";
import { Mismatch } from "./marks.js";
import { address, recordAddress } from "./page.js";
import { action, heading, icon, notice, saveButton, stored, time } from "./parts.js";
import { checkList, notComplete, proveListed } from "./proofs.js";
import { byAuthor, naming, revisionOf } from "./revisions.js";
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
 * Fetches and verifies a transaction's bundle of receipts. Returns undefined if the user may not see all its writes, or
 * if no proof is currently available. Throws if the proof is invalid, or does not include the given entry.
 * @param {Page} page
 * @param {string} id
 * @param {Required<Place>} place the ledger and sequence number of the entry that the URL names
 */
async function bundleOf({ trust, signal }, id, { ledger, sequence }) {
  const bundle = await trust()
    .then(({ receipts }) => receipts.bundle(id, { signal }))
    .catch((error) => (error instanceof UnprovedError ? Promise.reject(error) : undefined));
  if (bundle?.writes.some((write) => write.ledgerId === ledger && write.sequence === sequence) === false) {
    throw new Mismatch("the server names a transaction that has not made this write");
  }
  return bundle && { ...bundle, writes: bundle.writes.filter(({ table }) => !table.startsWith("_")) };
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { params, user } = page;
  const asked = { ledger: params.get("ledger") ?? undefined, sequence: Number(params.get("sequence")) };
  const [first, named] = await Promise.all([batchAt(page, asked, 0), naming(page)]);
  const id = first.tx_id;
  const place = { ...asked, ledger: asked.ledger ?? first.ledger_id };
  const bundle = id === null ? undefined : await bundleOf(page, id, place);
  const count = bundle?.writes.length ?? first.count;
  /** @type {import("./proofs.js").Checked[]} */
  const writes = [];
  /** @type {import("./marks.js").Check} */
  let check;

  /** @type {(skip: number) => Promise<Revision[]>} */
  const listedFrom = async (skip) =>
    bundle
      ? bundle.writes
          .slice(skip, skip + SHOWN_AT_ONCE)
          .map((write) => ({ ...write, ledger: write.ledgerId, author: "" }))
      : (skip === 0 ? first : await batchAt(page, place, skip)).entries.map((one) =>
          named(revisionOf(one, place.ledger)),
        );
  const showMore = async () => {
    const listed = await listedFrom(writes.length);
    writes.push(
      ...(await Promise.all(listed.map((one) => proveListed(page, one, { showsValue: user.reads(one.table) })))),
    );
    const all = `The transaction has made exactly ${counted(count, "write")}, all or none.`;
    check = checkList(
      page,
      writes.map((write) => write.check),
      bundle
        ? { state: "proved", label: "Nothing is missing", checked: [all] }
        : notComplete("Whether these writes are one batch, and all of it."),
    );
  };
  await showMore();

  const opening = writes[0]?.revision;
  const below =
    opening && html`<span>${counted(count, "write")} ${byAuthor(opening)} on ${time(opening.timestamp ?? 0)}</span>`;
  const partial = !bundle && (first.withheld || id !== null);
  return () => html`${heading(id === null ? "Written together" : "Transaction", {
    above: [["Tables", address("tables")]],
    below,
    actions: bundle && saveButton("Save its proof", "transaction.json", () => [bundle.json]),
  })}
    ${partial ? notice("info", "There may be more writes, which your role does not include. An auditor sees all.") : nothing}
    <section class="card" aria-labelledby="writes">
      <div class="title"><h2 id="writes">Writes</h2>${check.mark()}</div>
      <ol class="timeline">
        ${writes.map(
          ({ revision, check: own }) => html`<li>
            <span class="dot">${icon(revision.deleted ? "cross" : "pen")}</span>
            <div class="event">
              <div class="title">
                <h3><a href=${recordAddress(revision)}>${stored(revision.key)}</a></h3>
                <span class="row soft">
                  <span>${revision.deleted ? "deleted from" : "written to"} ${stored(revision.table)}</span>${own.sign()}
                </span>
              </div>
              ${revision.value ? fieldsView(revision.value) : nothing}
              ${revision.value === null && !revision.deleted ? html`<p class="soft">This value ${revision.withheld ? "is withheld" : "was erased"}.</p>` : nothing}
            </div>
          </li>`,
        )}
      </ol>
      ${writes.length < count ? html`<p>${action(page, "Show more", showMore)}</p>` : nothing}
    </section>`;
}
