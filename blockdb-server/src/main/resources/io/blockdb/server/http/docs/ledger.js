// The page that shows the ledger. The part of the address after # says what: nothing for the newest blocks, a block, or a key.
// With shards it also names the ledger, because heights and sequences belong to one ledger.

import { equal } from "../console/client/verifier/bytes.js";
import { parseSigners } from "../console/client/verifier/checkpoint.js";
import { checkReceipt } from "../console/client/verifier/receipt.js";
import { must } from "../console/client/verifier/refused.js";
import { element } from "./element.js";
import { contents, facts, moment, proofOf, refusalOf, save, textOf } from "./proof.js";
import { segment } from "./request.js";
import { Session } from "./session.js";

const BLOCKS_SHOWN = 20;
const REVISIONS_SHOWN = 50;
/** Length of a time without its fraction. */
const SECONDS = 19;

const part = (id) => document.getElementById(id);
const session = new Session();

const bytesOf = (base64) => Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
const base64Of = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

/**
 * Parameters for an address, without those that are null.
 *
 * @param {Record<string, string | number | null>} parameters
 */
const queryOf = (parameters) => new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== null));

function link(text, parameters) {
  return element("a", { href: "#" + queryOf(parameters), textContent: text });
}

/** A link to a key, which is in base64 in the address if it is not text. Each ledger has system tables of its own. */
function keyLink(table, base64, ledger) {
  const key = bytesOf(base64);
  const text = textOf(key);
  return link(text ?? "0x" + Array.from(key, (byte) => byte.toString(16).padStart(2, "0")).join(""), {
    table,
    ...(text === null ? { key64: base64 } : { key: text }),
    ledger: table.startsWith("_") ? ledger : null,
  });
}

function table(caption, columns, rows) {
  const head = element("tr", {}, ...columns.map((name) => element("th", { scope: "col", textContent: name })));
  // The names of the columns are repeated in the cells for narrow screens, where each row is a list.
  const cells = (row) => row.map((cell, i) => element("td", { "data-name": columns[i] }, cell));
  return element(
    "table",
    {},
    element("caption", { textContent: caption }),
    element("thead", {}, head),
    element("tbody", {}, ...rows.map((row) => element("tr", {}, ...cells(row)))),
  );
}

const hash = (text) => element("code", { title: text, textContent: text.slice(0, 16) + "\u2026" });

/**
 * Links to the ledgers of all shards.
 *
 * @param {string} shown the id of the ledger that is shown
 */
async function shardLinks(shown) {
  const { value } = await session.json("api/v1/receipt/layout?table=_shards");
  const ledgers = atob(value).match(/[0-9a-f]{32}(?=\+[0-9a-f]{8}\+)/g);
  const links = ledgers.map((ledger, shard) =>
    ledger === shown ? element("strong", { "aria-current": "page", textContent: String(shard) }) : link(String(shard), { ledger }),
  );
  return element("span", { className: "shards" }, ...links);
}

/** The newest blocks of a ledger, or those up to a height. Null is the only ledger, or that of shard 0. */
async function showBlocks(asked, upTo) {
  const all = await session.json("api/v1/tables");
  part("tables").replaceChildren(...all.tables.map(({ name }) => element("option", { value: name })));
  const sharded = "cut" in all;
  const ledger = asked ?? (sharded ? all.ledger_id : null);
  const { height, entries, ledger_id: id } = ledger === null ? all : await session.json("api/v1/tables?" + queryOf({ ledger }));
  const last = Math.min(upTo ?? height, height);
  const from = Math.max(0, last - BLOCKS_SHOWN + 1);
  const shown = [
    element("h1", { textContent: "The ledger" }),
    facts([
      ["Shard", sharded ? await shardLinks(id) : null],
      ["Blocks", (height + 1).toLocaleString("en")],
      ["Entries", entries.toLocaleString("en")],
      ["Id", id],
    ]),
  ];
  try {
    const { blocks } = await session.json("api/v1/ledger/blocks?" + queryOf({ from, limit: last - from + 1, ledger }));
    const rows = blocks
      .reverse()
      .map((block) => [
        link(String(block.height), { block: block.height, ledger }),
        moment(block.timestamp).slice(0, SECONDS),
        String(block.entry_count),
        hash(block.block_hash),
      ]);
    shown.push(table("Blocks, newest first", ["Block", "Time (UTC)", "Entries", "Hash"], rows));
    shown.push(
      element(
        "p",
        { className: "links" },
        last < height ? link("Newest blocks", { ledger }) : null,
        from > 0 ? link("Older blocks", { to: from - 1, ledger }) : null,
      ),
    );
  } catch (problem) {
    if (problem.status !== 403) {
      throw problem;
    }
    shown.push(element("p", { textContent: "Your account may look up keys, but not list the blocks: this requires the role auditor." }));
  }
  return shown;
}

async function showBlock(ledger, height) {
  const block = await session.json(`api/v1/ledger/blocks/${encodeURIComponent(height)}?${queryOf({ encoding: "base64", ledger })}`);
  const rows = block.entries.map((entry) => [
    String(entry.sequence_number),
    entry.table,
    keyLink(entry.table, entry.key, ledger),
    entry.kind,
    entry.author || "not recorded",
  ]);
  return [
    element("h1", { textContent: `Block ${block.height}` }),
    facts([
      ["Ledger", block.ledger_id],
      ["Written", moment(block.timestamp)],
      ["Hash", element("code", { textContent: block.block_hash })],
      ["Before it", block.height === 0 ? null : element("code", { textContent: block.previous_hash })],
    ]),
    table("Entries", ["Entry", "Table", "Key", "Kind", "Author"], rows),
    element(
      "p",
      { className: "links" },
      block.height === 0 ? null : link("The block before", { block: block.height - 1, ledger }),
      link("All blocks", { ledger }),
    ),
  ];
}

/**
 * A key, and the ledger that has it.
 *
 * @typedef {{ledger: string, table: string, key: Uint8Array}} Subject
 */

/**
 * A valid receipt may be that of another entry. It must prove what the page shows.
 *
 * @param {import("./receipt.js").Proved} proved
 * @param {Subject} subject
 * @param {any} one the revision, as the history has it
 */
function mustProve(proved, { ledger, table, key }, one) {
  const { header } = proved;
  must(
    header.ledgerId === ledger && proved.sequence === one.sequence_number && proved.table === table && equal(proved.key, key),
    `the server sent the receipt of another record: entry ${proved.sequence} of ledger ${header.ledgerId}`,
  );
  if (one.value !== null && proved.value === null && !proved.deleted) {
    throw new Error("the receipt lacks the value, which may have been erased meanwhile. Load the page again");
  }
  must(
    proved.deleted === (one.kind === "delete") && (one.value === null || equal(proved.value ?? [], bytesOf(one.value))),
    "the receipt does not prove the value that the server shows",
  );
  must(
    header.height === one.height && header.timestamp === one.timestamp && proved.expiresAt === (one.expires_at ?? 0),
    "the receipt does not prove the block, the time or the expiry that the server shows",
  );
}

/** Checks the receipt of a revision in this browser. */
async function prove(subject, one, place) {
  const { ledger, table, key } = subject;
  const sequence = one.sequence_number;
  const receipt = await session.text(`api/v1/receipt/${segment(base64Of(key))}?${queryOf({ encoding: "base64", table, sequence, ledger })}`);
  const keys = await session.text("api/v1/ledger/keys?" + queryOf({ ledger }));
  const saving = (text, name, label) => {
    const button = element("button", { type: "button", textContent: label });
    button.addEventListener("click", () => save(text, name));
    return button;
  };
  const proved = await checkReceipt(receipt, await parseSigners([keys.trim().split("\n")]), 1);
  mustProve(proved, subject, one);
  place.replaceChildren(
    proofOf(proved),
    element("p", {
      className: "quiet",
      textContent:
        "Your browser checked this with the key that this server gave. To convince somebody else, give them the receipt, and let" +
        " them get the key in another way.",
    }),
    element("p", { className: "actions" }, saving(receipt, `receipt-${sequence}.json`, "Save the receipt"), saving(keys, "blockdb.vkey", "Save the key")),
  );
}

function revision(subject, one) {
  const place = element("div", { role: "status" });
  const proving = element("button", { type: "button", textContent: "Show the proof" });
  proving.addEventListener("click", async () => {
    proving.disabled = true;
    place.textContent = "Checking\u2026";
    await prove(subject, one, place).catch((problem) => place.replaceChildren(refusalOf(problem)));
    proving.disabled = false;
  });
  const value =
    one.kind === "delete"
      ? "deleted"
      : one.value === null
        ? `erased, as entry ${one.erasure_sequence} of the ledger records`
        : contents(bytesOf(one.value), "value");
  return element(
    "li",
    {},
    facts([
      ["Value", value],
      ["Written", moment(one.timestamp)],
      ["Place", element("span", {}, `entry ${one.sequence_number}, in block `, link(String(one.height), { block: one.height, ledger: subject.ledger }))],
      ["Expires", one.expires_at ? moment(one.expires_at) : null],
    ]),
    element("p", { className: "actions" }, proving),
    place,
  );
}

/** What a key has at present. */
async function current(query) {
  try {
    const { value } = await session.json("api/v1/get/" + query);
    return contents(bytesOf(value), "value");
  } catch (problem) {
    if (problem.status === 404 || problem.status === 410) {
      return problem.status === 404 ? "none: it was deleted or has expired" : "erased";
    }
    throw problem;
  }
}

/** A key with its history. */
async function showKey(ledger, name, base64) {
  const key = bytesOf(base64);
  const query = `${segment(base64)}?${queryOf({ encoding: "base64", table: name, ledger })}`;
  const path = `api/v1/history/${query}&limit=${REVISIONS_SHOWN}`;
  const list = element("ol", { className: "history" });
  const more = element("button", { type: "button", textContent: "Show later values", hidden: true });
  let cursor = null;
  const load = async () => {
    const page = await session.json(path + (cursor === null ? "" : "&cursor=" + encodeURIComponent(cursor)));
    list.append(...page.revisions.map((one) => revision({ ledger: page.ledger_id, table: name, key }, one)));
    cursor = page.cursor;
    more.hidden = cursor === null;
  };
  more.addEventListener("click", () => load().catch(fail));
  await load();
  return [
    element("h1", {}, textOf(key) ?? "A key that is not text"),
    facts([
      ["Table", name],
      ["Value", await current(query)],
    ]),
    element("h2", { textContent: "History, oldest first" }),
    list,
    more,
  ];
}

function fail(problem) {
  part("state").textContent = "";
  part("content").replaceChildren(element("p", { className: "failed", role: "alert", textContent: problem.message }));
}

/** Shows what the address says. If the user asks for something else meanwhile, the answer is dropped. */
async function show(moved) {
  const asked = location.hash;
  const parameters = new URLSearchParams(asked.slice(1));
  part("state").textContent = "Loading\u2026";
  try {
    const name = parameters.get("table") ?? "default";
    const ledger = parameters.get("ledger");
    const text = parameters.get("key");
    const key = text === null ? parameters.get("key64") : base64Of(new TextEncoder().encode(text));
    const shown =
      key !== null
        ? await showKey(ledger, name, key)
        : parameters.has("block")
          ? await showBlock(ledger, parameters.get("block"))
          : await showBlocks(ledger, parameters.has("to") ? Number(parameters.get("to")) : null);
    if (location.hash !== asked) {
      return;
    }
    part("content").replaceChildren(...shown);
    part("state").textContent = "";
  } catch (problem) {
    if (problem.status === 401) {
      askForLogin();
      return;
    }
    fail(problem);
  }
  if (moved) {
    part("content").focus();
  }
}

function askForLogin() {
  part("content").replaceChildren();
  part("state").textContent = "";
  part("search").hidden = true;
  part("login").hidden = false;
  part("username").focus();
}

/** Finds out who the caller is, and shows the ledger or the login. */
async function enter() {
  const who = await session.who();
  const known = who !== null && (who.authenticated || !who.auth_enabled);
  part("who").textContent = who?.name ?? "";
  part("logout").hidden = session.token === "";
  part("login").hidden = known;
  part("search").hidden = !known;
  if (known) {
    await show(false);
  } else {
    askForLogin();
  }
  return known;
}

async function attempt(login) {
  part("refused").textContent = "";
  try {
    await login();
    part("password").value = "";
    if (!(await enter())) {
      part("refused").textContent = "The browser has no certificate or password that this server accepts.";
    }
  } catch (problem) {
    part("refused").textContent = problem.message;
  }
}

async function begin() {
  part("login").addEventListener("submit", (event) => {
    event.preventDefault();
    attempt(() => session.login(part("username").value, part("password").value));
  });
  part("browser").addEventListener("click", () =>
    attempt(async () => {
      session.credentials = "same-origin";
    }),
  );
  part("logout").addEventListener("click", () => session.logout().then(enter).catch(fail));
  part("search").addEventListener("submit", (event) => {
    event.preventDefault();
    location.hash = new URLSearchParams({ table: part("table").value, key: part("key").value });
  });
  addEventListener("hashchange", () => {
    if (location.hash !== "#content" && part("login").hidden) {
      show(true);
    }
  });
  try {
    await enter();
  } catch (problem) {
    if (!(problem instanceof TypeError)) {
      fail(problem);
      return;
    }
    // A server that demands a client certificate accepts no connection without the browser's credentials.
    session.credentials = "same-origin";
    await enter().catch(fail);
  }
}

begin();
