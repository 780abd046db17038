// Shows the status of a cluster's members and shards on the Overview page.

import { html, nothing } from "./lit/lit-html.js";
import { grid, notice, numberColumn, stored } from "./parts.js";
import { healthReport } from "./server.js";
import { counted, digits, sentence, visible } from "./text.js";

/**
 * @typedef {{id: string, state: string, problem?: string | null}} Replica
 * @typedef {{id: string, address: string, state: string, lag_blocks?: number | null}} Member
 * @typedef {{nodes: Member[], shards?: {shard: number, leader: string | null, height: number, replicas: Replica[]}[]}} Status
 * @typedef {{shard?: number | null, member?: string | null, reason: string}} Problem
 * @typedef {{status: string, cause?: string, losses_survived?: number, problems?: Problem[]}} Health
 */

/** @type {Record<string, string>} */
const STATES = {
  Leader: "Leader",
  Follower: "Follower",
  Candidate: "Waiting for a leader",
  Unavailable: "Not serving",
  Unreachable: "Unreachable",
};

/** @param {Replica} replica */
const serves = ({ state, problem }) => (state === "Leader" || state === "Follower") && !problem;

/** @param {Member} member */
const stateOf = ({ state, lag_blocks: lag }) =>
  (STATES[state] ?? state) + (lag ? `, ${counted(lag, "block")} behind` : "");

/** @type {(good: boolean, text: string) => unknown} */
const light = (good, text) => html`<span class="light ${good ? "good" : "warn"}">${text}</span>`;

/**
 * Returns one sentence for each distinct problem of each member, naming all the shards that the problem affects.
 * @param {Problem[]} problems
 * @param {boolean} sharded
 */
function inWords(problems, sharded) {
  const sentences = problems.map(({ member, reason }) => {
    const shards = problems.flatMap((other) =>
      other.member === member && other.reason === reason ? (other.shard ?? []) : [],
    );
    const where = [
      member && `member ${member}`,
      sharded && shards.length > 0 && `shard${shards.length > 1 ? "s" : ""} ${shards.join(", ")}`,
    ].filter(Boolean);
    return visible(sentence((where.length > 0 ? where.join(" in ") + ": " : "") + reason));
  });
  return [...new Set(sentences)];
}

/**
 * Fetches the cluster's status, and returns the card that shows it and whether the cluster is healthy. Returns
 * undefined for a healthy single server without shards.
 * @param {import("./page.js").Page} page
 */
export async function clusterOf({ db, signal }) {
  /** @type {Status} */
  const { nodes, shards = [] } = await db.request("/cluster/status", { signal });
  /** @type {Health} */
  const health = await healthReport("cluster/health", signal);
  if (nodes.length <= 1 && shards.length <= 1 && health.status === "healthy") {
    return undefined;
  }
  const { cause, losses_survived: spare = 0, problems = [] } = health;
  const wrong = inWords(problems, shards.length > 1);
  const margin =
    spare > 0
      ? `The cluster stays available if ${counted(spare, "member fails", "members fail")}.`
      : "Quorum is lost if one more member fails.";
  const stopped = health.status === "unhealthy";
  const members = nodes
    .toSorted((one, other) => one.id.localeCompare(other.id))
    .map(
      (node) => html`<tr>
      <th scope="row">${stored(node.id)}</th>
      <td>${light(serves(node), stateOf(node))}</td>
      <td class="soft">${stored(node.address)}</td>
    </tr>`,
    );
  const parts = shards.map(
    ({ shard, leader, height, replicas }) => html`<tr>
      <th scope="row">${shard}</th>
      <td>${leader ? stored(leader) : light(false, "None")}</td>
      <td>${light(replicas.every(serves), `${replicas.filter(serves).length} of ${replicas.length} in order`)}</td>
      <td class="number">${digits(height + 1)}</td>
    </tr>`,
  );
  const card = html`<section class="card" aria-labelledby="cluster">
    <div>
      <h2 id="cluster">Cluster</h2>
      <p class="soft">
        ${counted(nodes.length, "member")}${shards.length > 1 ? `, ${counted(shards.length, "shard")}` : ""}.
        ${health.status === "healthy" ? "Nothing is wrong." : ""}
        ${stopped ? "Some or all records cannot be read or written now." : margin}
      </p>
    </div>
    ${(wrong.length === 0 && cause ? [visible(sentence(cause))] : wrong).map((text) => notice(stopped ? "bad" : "warn", text))}
    ${grid("Table of the members", ["Member", "State", "Address"], members)}
    ${shards.length > 1 ? grid("Table of the shards", ["Shard", "Leader", "Replicas", numberColumn("Blocks")], parts) : nothing}
  </section>`;
  return { card, healthy: health.status === "healthy" };
}
