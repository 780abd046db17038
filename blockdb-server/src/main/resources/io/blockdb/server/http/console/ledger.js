// The Ledger page, which lists a ledger's blocks, or the entries of one block. With shards, the URL also names the
// ledger, because each ledger has its own block heights.

import { html, nothing } from "./lit/lit-html.js";
import { serversWord } from "./marks.js";
import { address, recordAddress } from "./page.js";
import { action, facts, grid, heading, numberColumn, PROOF_COLUMN, stored, submitted, time } from "./parts.js";
import { checkList, notComplete, proveListed } from "./proofs.js";
import { authorOf, naming, revisionOf } from "./revisions.js";
import { counted, digits } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {{height: number, block_hash: string, previous_hash: string, entry_count: number, timestamp: number}} Header
 */

const BLOCKS_SHOWN = 20;
const ENTRIES_SHOWN = 25;

/** @param {import("./revisions.js").Table[]} tables */
function lookUp(tables) {
  const submit = submitted((field) => location.assign(address("record", { table: field("table"), key: field("key") })));
  return html`<form class="card" role="search" @submit=${submit}>
    <div class="fields">
      <label class="wide">Key <input name="key" required autocomplete="off" autocapitalize="none" spellcheck="false" /></label>
      <label>Table <input name="table" list="tables" required value="default" autocapitalize="none" spellcheck="false" /></label>
      <button class="send">Look up</button>
    </div>
    <datalist id="tables">${tables.map(({ name }) => html`<option value=${name}></option>`)}</datalist>
  </form>`;
}

/**
 * Loads a list of blocks, newest first, and returns the function that renders it.
 * @param {Page} page
 * @param {string | undefined} asked the ledger id in the URL. Default: the first shard's ledger
 */
async function blocksView(page, asked) {
  const { db, params, signal } = page;
  /** @type {{checkpoints: {ledger_id: string}[]}} */
  const { checkpoints } = await db.request("ledger/checkpoints", { signal });
  const ledger = asked ?? checkpoints[0].ledger_id;
  /** @type {import("./revisions.js").Tables} */
  const { height, entries, tables } = await db.request("tables", { query: { ledger }, signal });
  const last = Math.min(Number(params.get("to") ?? height), height);
  const from = Math.max(0, last - BLOCKS_SHOWN + 1);
  /** @type {{blocks: Header[]}} */
  const { blocks } = await db.request("ledger/blocks", { query: { from, limit: last - from + 1, ledger }, signal });
  const check = serversWord(page, "This list is not checked. Open a block, and the browser checks its entries.");
  const shards = checkpoints.map(
    ({ ledger_id: id }, shard) =>
      html`<a href=${address("ledger", { ledger: id })} aria-current=${id === ledger ? "true" : nothing}>Shard ${shard}</a>`,
  );
  const rows = blocks.toReversed().map(
    (block) => html`<tr>
      <th scope="row"><a href=${address("ledger", { block: block.height, ledger })}>Block ${digits(block.height)}</a></th>
      <td>${time(block.timestamp)}</td>
      <td class="number">${digits(block.entry_count)}</td>
      <td class="soft"><code title=${block.block_hash}>${block.block_hash.slice(0, 24)}…</code></td>
    </tr>`,
  );
  return () => html`${heading("Ledger", {
    below: html`<span>
      ${counted(height + 1, "block")} with ${counted(entries, "entry", "entries")}, in the ledger <code>${ledger}</code>
    </span>`,
    actions: shards.length > 1 ? html`<nav class="switch" aria-label="Shards">${shards}</nav>` : undefined,
  })}
    ${lookUp(tables)}
    <section class="card" aria-labelledby="blocks">
      <div class="title"><h2 id="blocks">Blocks, newest first</h2>${check.mark()}</div>
      ${grid("Table of the blocks", ["Block", "Written", numberColumn("Entries"), "Hash"], rows)}
      ${
        last < height || from > 0
          ? html`<p class="row">
              ${last < height ? html`<a class="button" href=${address("ledger", { ledger })}>Newest blocks</a>` : nothing}
              ${from > 0 ? html`<a class="button" href=${address("ledger", { to: from - 1, ledger })}>Older blocks</a>` : nothing}
            </p>`
          : nothing
      }
    </section>`;
}

/**
 * Loads one block, verifies its first entries, and returns the function that renders it.
 * @param {Page} page
 * @param {string | undefined} asked the ledger id in the URL, if any
 * @param {number} height
 */
async function blockView(page, asked, height) {
  /** @type {Promise<Header & {ledger_id: string, entries: import("./revisions.js").Listed[]}>} */
  const read = page.db.request(`ledger/blocks/${height}`, {
    query: { encoding: "base64", ledger: asked },
    signal: page.signal,
  });
  const [block, named] = await Promise.all([read, naming(page)]);
  const { ledger_id: ledger, timestamp } = block;
  /** @type {import("./proofs.js").Checked[]} */
  const shown = [];
  /** @type {import("./marks.js").Check} */
  let check;
  const showMore = async () => {
    const listed = block.entries
      .slice(shown.length, shown.length + ENTRIES_SHOWN)
      .map((entry) => named(revisionOf({ ...entry, height, timestamp }, ledger)));
    shown.push(...(await Promise.all(listed.map((one) => proveListed(page, one, { block: height })))));
    check = checkList(
      page,
      shown.map((one) => one.check),
      notComplete("Whether these are all entries of the block, and its hashes."),
    );
  };
  await showMore();
  const row = (/** @type {import("./proofs.js").Checked} */ { revision, check: own }) => html`<tr>
    <td class="tight">${own.sign()}</td>
    <th scope="row"><a href=${recordAddress(revision)}>${stored(revision.key, 60)}</a></th>
    <td>${stored(revision.table)}</td>
    <td>${revision.deleted ? "deleted" : "written"}</td>
    <td>${authorOf(revision)}</td>
    <td class="number">${digits(revision.sequence)}</td>
  </tr>`;

  return () => html`${heading(`Block ${digits(height)}`, {
    above: [["Ledger", address("ledger", { ledger })]],
    actions:
      height > 0
        ? html`<a class="button" href=${address("ledger", { block: height - 1, ledger })}>The block before</a>`
        : undefined,
  })}
    <div class="card">
      ${facts([
        ["Written", time(timestamp)],
        ["Ledger", html`<code>${ledger}</code>`],
        ["Hash", html`<code>${block.block_hash}</code>`],
        ["Previous hash", height > 0 ? html`<code>${block.previous_hash}</code>` : undefined],
      ])}
    </div>
    <section class="card" aria-labelledby="entries">
      <div class="title"><h2 id="entries">${counted(block.entries.length, "entry", "entries")}</h2>${check.mark()}</div>
      ${grid("Table of the entries", [PROOF_COLUMN, "Key", "Table", "Change", "By", numberColumn("Entry")], shown.map(row))}
      ${shown.length < block.entries.length ? html`<p>${action(page, "Show more", showMore)}</p>` : nothing}
    </section>`;
}

/** @type {import("./page.js").Open} */
export function open(page) {
  const [ledger, block] = [page.params.get("ledger") ?? undefined, page.params.get("block")];
  return block === null ? blocksView(page, ledger) : blockView(page, ledger, Number(block));
}
