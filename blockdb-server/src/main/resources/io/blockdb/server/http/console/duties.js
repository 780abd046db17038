// Shows the status of the server's background tasks, which health reports call duties.

import { html, nothing } from "./lit/lit-html.js";
import { grid, notice, stored, time } from "./parts.js";
import { capital, counted, digits, sentence, visible } from "./text.js";

/**
 * @typedef {{name: string, work: string, node_id: string, shard?: number, state: string, problem: boolean,
 *   last_success: number, behind: number, unit: string, error?: string}} Duty
 */

/** @param {Duty} duty */
const nameOf = ({ work, shard, node_id: member }) =>
  visible(capital(work) + (shard === undefined ? "" : ` (shard ${shard} on ${member})`));

/** @param {Duty} duty */
const behindOf = ({ behind, unit }) =>
  behind < 0 ? "Not known" : behind === 0 ? "" : `${capital(unit)}: ${digits(behind)}`;

/** @param {Duty} duty */
const rowOf = (duty) => html`<tr>
  <th scope="row">${nameOf(duty)}</th>
  <td><span class="light ${duty.problem ? "warn" : "good"}">${capital(duty.state)}</span></td>
  <td>${duty.last_success > 0 ? time(duty.last_success) : "Not since startup"}</td>
  <td>${behindOf(duty)}</td>
  <td class="soft">${stored(duty.error ?? "")}</td>
</tr>`;

/**
 * Renders the card of background tasks: a warning for each task with a problem, above a collapsed table of all tasks.
 * @param {Duty[]} duties
 */
export function dutiesCard(duties) {
  if (duties.length === 0) {
    return nothing;
  }
  const wrong = duties.filter(({ problem }) => problem);
  const told = (/** @type {Duty} */ duty) =>
    `${nameOf(duty)}: ${duty.state}. ${visible(sentence(duty.error ?? "an auditor can see the reason here"))}`;
  return html`<section class="card" aria-labelledby="duties">
    <div>
      <h2 id="duties">Background tasks</h2>
      <p class="soft">
        ${wrong.length === 0 ? "No task has a problem." : `${counted(wrong.length, "task has", "tasks have")} a problem.`}
      </p>
    </div>
    ${wrong.map((duty) => notice("warn", told(duty)))}
    <details>
      <summary>All tasks</summary>
      ${grid("Table of background tasks", ["Task", "State", "Last success", "Backlog", "Last error"], duties.map(rowOf))}
    </details>
  </section>`;
}
