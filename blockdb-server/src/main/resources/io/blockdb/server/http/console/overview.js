// The Overview page, which shows whether the history is intact, recent writes, and the server's state.

import { additionForm } from "./add-delete.js";
import { formButton } from "./admin.js";
import { Chart } from "./chart.js";
import { parseTime } from "./client/find/times.js";
import { dutiesCard } from "./duties.js";
import { Latest } from "./latest.js";
import { html, nothing } from "./lit/lit-html.js";
import { Check } from "./marks.js";
import { clusterOf } from "./members.js";
import { address } from "./page.js";
import { action, heading, icon, notice, stored, time } from "./parts.js";
import { healthReport, unless } from "./server.js";
import { counted, explained, sentence, sizeOf, visible } from "./text.js";

/**
 * @typedef {import("./page.js").Page} Page
 * @typedef {{anchor: string, shard: number, state: string, accepted_at: number, problem: string}} Anchor
 * @typedef {{status: string, cause?: string, integrity_verified: boolean, integrity: string, warnings: string[],
 *   anchors?: Anchor[], duties?: import("./duties.js").Duty[],
 *   clock: {time: number}, version: string, backup?: Backup}} Health
 * @typedef {{state: "active" | "standby" | "waiting" | "failing" | "stopped", lag_ms: number}} Backup
 * @typedef {{storage: {total_size_bytes: number, writable_bytes: number}, shards?: unknown[]}} Stats
 * @typedef {{blockchain_valid: boolean, failures?: {reason: string, height: number}[]}} Report
 */

/** The timeout of "Verify now", in milliseconds. It is long because a verification reads the whole ledger. */
const VERIFY_TIMEOUT = 24 * 3600 * 1000;

/** @param {Health} health */
const isDamaged = ({ integrity }) => integrity.includes("DAMAGE");

/**
 * Summarises the ledger's integrity from the server's health report and the browser's check of the signed checkpoints.
 * @param {Health} health
 * @param {Check} signed
 * @returns {[string, import("./parts.js").Icon, string, string]} the colour class, icon, title and text
 */
function summaryOf(health, { state, finding: { problem } }) {
  if (state === "failed") {
    return ["bad", "cross", "The server cannot prove its history", String(problem)];
  }
  if (isDamaged(health)) {
    return [
      "bad",
      "cross",
      "The history is corrupt",
      "The last verification found corruption. Tell the administrator.",
    ];
  }
  if (health.anchors?.some((anchor) => anchor.state === "inconsistent")) {
    return [
      "bad",
      "cross",
      "An anchor holds a conflicting history",
      "The history may have been rewritten. Tell the owner of the database.",
    ];
  }
  const leftOut = /, except (.*)/.exec(health.integrity)?.[1];
  const rest = leftOut ? ` It has not checked ${leftOut}. “Verify now” does that.` : "";
  if (state === "unpinned") {
    const verified = health.integrity_verified ? " The server found no corruption in any block." + rest : "";
    const text = "This browser has checked its signature, but only with the key supplied by the server." + verified;
    return ["info", "key", "The history is signed, by a key that is not pinned", text];
  }
  if (state !== "proved") {
    return [
      "info",
      "dash",
      state === "checking" ? "Checking the history…" : "This browser cannot check the history",
      problem ?? "This takes a moment.",
    ];
  }
  return health.integrity_verified
    ? [
        "good",
        "check",
        "The history is intact",
        "This browser has checked its signature, and the server found no corruption in any block." + rest,
      ]
    : [
        "info",
        "info",
        "The history is signed",
        "This browser has checked its signature. The server has not read all blocks again since it started.",
      ];
}

/**
 * @param {string} title
 * @param {unknown} figure
 * @param {unknown} more
 */
const tile = (title, figure, more) =>
  html`<div class="tile"><h3>${title}</h3><p class="figure">${figure}</p><div class="soft">${more}</div></div>`;

/** @param {Anchor[]} anchors */
function anchoredTile(anchors) {
  // The history as a whole is anchored only up to the latest anchoring of the shard that is furthest behind.
  const shards = [...new Set(anchors.map(({ shard }) => shard))];
  const at = Math.min(
    ...shards.map((shard) => Math.max(...anchors.filter((one) => one.shard === shard).map((one) => one.accepted_at))),
  );
  const names = [...new Set(anchors.map(({ anchor }) => anchor))].join(", ");
  return anchors.length === 0
    ? tile("Last anchored", "Never", "No anchor is configured to store checkpoints externally.")
    : tile("Last anchored", at > 0 ? time(at) : "Not yet", html`The server sends its checkpoints to ${stored(names)}.`);
}

/**
 * The heading for each state of the continuous backup, and what to add to it.
 * @type {Record<Backup["state"], [string, string]>}
 */
const BACKUP_STATES = {
  active: ["Active", ""],
  standby: ["Standby", "In a cluster, another member writes it."],
  waiting: ["Waiting", "Another database writes to this backup."],
  failing: ["Failing", "Tell the administrator."],
  stopped: ["Stopped", "Tell the administrator."],
};

/** @param {Health} health */
function backupTile({ backup, clock }) {
  if (!backup) {
    const none = html`<span class="tag warn">None</span>`;
    return tile("Continuous backup", none, "The setting backup.url is empty. Snapshot backups are not shown here.");
  }
  const [name, remark] = BACKUP_STATES[backup.state];
  const works = backup.state === "active" || backup.state === "standby";
  const lag = backup.lag_ms > 0 ? html`It may lack writes since ${time(clock.time - backup.lag_ms * 1000)}.` : nothing;
  const current = backup.state === "active" && backup.lag_ms === 0 ? "It has all writes." : nothing;
  return tile("Continuous backup", works ? name : html`<span class="tag bad">${name}</span>`, [
    remark,
    " ",
    lag,
    current,
  ]);
}

/** @param {Stats | undefined | null} stats undefined while they are loading, and null if they are unavailable */
function diskTile(stats) {
  if (!stats) {
    return tile("Disk use", stats === null ? "Unknown" : "…", nothing);
  }
  const { total_size_bytes: used, writable_bytes: free } = stats.storage;
  const scope = stats.shards ? "For one replica of each shard. " : "";
  return tile("Disk use", sizeOf(used), `${scope}This server has room for ${sizeOf(free)} more.`);
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { db, user, signal } = page;
  /** @type {Health} */
  let health = await healthReport("health", signal);
  let blocks = "…";
  const signed = new Check(page, async ({ receipts, pinned }) => {
    const checkpoints = await receipts.checkpoints({ signal });
    blocks = counted(
      checkpoints.reduce((sum, { size }) => sum + size, 0),
      "block",
    );
    const since = pinned ? "the pinned checkpoint" : "what this page has seen since it was opened";
    const checked = [`The key has signed a history of ${blocks}.`, `That history continues ${since}.`];
    return {
      state: "proved",
      label: "Signature valid",
      checked,
      open: ["The content of the blocks. The marks beside records check that."],
    };
  });

  /**
   * Messages about requests that failed, and about the failures that "Verify now" found.
   * @type {string[]}
   */
  const problems = [];
  const inBackground = (/** @type {Promise<unknown>} */ work) =>
    work.catch((error) => problems.push(explained(error))).then(page.redraw);
  /** @type {Awaited<ReturnType<typeof clusterOf>>} */
  let cluster;
  inBackground(
    clusterOf(page).then((found) => {
      cluster = found;
    }),
  );
  /** @type {Stats | undefined | null} */
  let stats;
  inBackground(
    unless([401, 403], /** @type {Promise<Stats>} */ (db.request("/stats", { signal })))
      .then((found) => {
        stats = found;
      })
      .finally(() => {
        stats ??= null;
      }),
  );
  let duties = health.duties ?? [];
  if (user.audits && duties.length > 0) {
    // With authentication enabled, the health report omits the background tasks' error messages, so fetch those
    // separately.
    /** @type {Promise<Required<Pick<Health, "duties">>>} */
    const detailed = db.request("/stats/duties", { signal });
    inBackground(
      detailed.then((found) => {
        duties = found.duties;
      }),
    );
  }
  const chart = new Chart(page, health.clock.time);
  const charted = inBackground(chart.update());
  const latest = user.sees() ? new Latest(page, () => charted.then(() => chart.update())) : undefined;

  const verify = async () => {
    /** @type {Report} */
    const { failures = [] } = await db.request("/verify", { body: {}, timeout: VERIFY_TIMEOUT, signal });
    problems.push(...failures.slice(0, 5).map(({ reason }) => visible(sentence(reason))));
    health = await healthReport("health", signal);
  };

  return () => {
    const [tone, sign, title, text] = summaryOf(health, signed);
    const verified = Number(parseTime(/\d{4}-\S+Z/.exec(health.integrity)?.[0] ?? ""));
    const failing = (health.anchors ?? [])
      .filter(({ problem }) => problem)
      .map(({ anchor, problem }) => `anchor ${anchor}: ${problem}`);
    const warnings = [health.cause ?? "", ...health.warnings, ...failing]
      .filter(Boolean)
      .map((one) => visible(sentence(one)));
    const onward = user.sees()
      ? ["tables", "Browse the records"]
      : user.writes()
        ? ["import", "Import a file"]
        : undefined;
    // Other users add a record on the Browse pages.
    const adding = user.writes() && !user.sees() ? formButton(page, additionForm(page)) : nothing;
    const actions = onward && html`${adding}<a class="button send" href=${address(onward[0])}>${onward[1]}</a>`;
    const dutyFails = duties.some(({ problem }) => problem);
    const verifying = user.audits ? action(page, "Verify now", verify) : "An auditor can start a verification.";
    return html`${heading("Overview", { actions })}
      <section class="card state" aria-labelledby="state">
        <div class="verdict ${tone}" role="status">
          <span class="disc">${icon(sign)}</span>
          <div><h2 id="state">${title}</h2><p class="soft">${text}</p></div>
        </div>
        <div class="tiles">
          ${tile("Signed", signed.finding.problem ? "Unknown" : blocks, signed.mark())}
          ${tile("All blocks last verified", Number.isNaN(verified) ? "Not since startup" : time(verified), verifying)}
          ${anchoredTile(health.anchors ?? [])}
        </div>
        <div class="tiles" aria-busy=${stats === undefined}>
          ${tile("Version", visible(health.version), "The release of BlockDB that this server runs.")}
          ${diskTile(stats)} ${backupTile(health)}
        </div>
      </section>
      ${[...new Set([...warnings, ...problems])].map((warning) => notice("warn", warning))}
      ${onward ? nothing : notice("info", "You have no role yet. The administrator of this database can give you one.")}
      ${cluster?.healthy === false ? cluster.card : nothing}
      ${dutyFails ? dutiesCard(duties) : nothing}
      <div class="halves">${chart.view()}${latest?.view()}</div>
      ${cluster?.healthy ? cluster.card : nothing}
      ${dutyFails ? nothing : dutiesCard(duties)}`;
  };
}
