// The page on which an admin creates tables and changes their settings, which the console calls rules: state proofs,
// erasability, constraint and retention.

import { adminCard, adminHeading, change, formButton } from "./admin.js";
import { html } from "./lit/lit-html.js";
import { address } from "./page.js";
import { checkbox, selectField, stored } from "./parts.js";
import { holdsOf, inWords, rulesOf } from "./revisions.js";
import { SEARCH_TIMEOUT } from "./server.js";
import { counted, explained, visible } from "./text.js";

/**
 * @typedef {import("./admin.js").Form} Form
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Table & {require?: string, declared?: boolean}} Table
 */

const POLICIES = [
  ["versioned", "can be changed and deleted, and their history stays"],
  ["write-once", "are written once, and never change"],
];

/** @type {(label: string, name: string, period?: string) => unknown} */
const periodField = (label, name, period = "") =>
  html`<label>${label} <input name=${name} value=${period} pattern="[0-9]+[ydhs]" title="A period such as 10y, 90d or 12h" /></label>`;

/**
 * Replaces a constraint's line breaks with spaces, because an input element cannot hold line breaks.
 * @param {string} condition
 */
const oneLine = (condition) => condition.replace(/[\r\n]/g, " ");

/** @param {Partial<Table>} table */
const ruleFields = ({ proved = false, erasable = false, keep, erase_after, require = "" }) => html`
  ${checkbox("Provide state proofs (completeness)", "proved", proved)}
  ${checkbox("New values can be erased", "erasable", erasable)}
  <label>Constraint on new values <input name="require" value=${oneLine(require)} placeholder="amount >= 0" autocapitalize="none" spellcheck="false" /></label>
  <div class="fields">${periodField("Keep values for", "keep", keep)} ${periodField("Erase values after", "erase_after", erase_after)}</div>
  <p class="soft">Write periods like 10y or 90d. An empty field means no rule.</p>`;

/**
 * Returns the table settings that the form changes; unchanged settings are undefined. Throws if the form removes a
 * retention period.
 * @param {import("./admin.js").Field} field
 * @param {Partial<Table>} table
 */
function changedRules(field, { proved = false, erasable = false, keep = "", erase_after = "off", require = "" }) {
  if (keep && !field("keep")) {
    throw new Error(`the table keeps values for ${inWords(keep)}, and that retention period cannot be removed`);
  }
  /** @type {<T>(now: T, before: T) => T | undefined} */
  const ifChanged = (now, before) => (now === before ? undefined : now);
  return {
    proved: ifChanged(Boolean(field("proved")), proved),
    erasable: ifChanged(Boolean(field("erasable")), erasable),
    keep: ifChanged(field("keep"), keep),
    erase_after: ifChanged(field("erase_after") || "off", erase_after),
    require: ifChanged(field("require"), oneLine(require)),
  };
}

/**
 * Returns warnings about the irreversible effects of changed table settings. Those that do not apply are falsy.
 * @param {ReturnType<typeof changedRules>} rules
 */
const ruleWarnings = ({ erasable, keep, erase_after: period = "off" }) => [
  erasable === false && "Nobody can ever erase the values that are written from now on.",
  keep && `Nobody can erase a value during its first ${inWords(keep)}. This period can never be shortened.`,
  period !== "off" &&
    `Each value is erased after ${inWords(period)}, including a record’s latest value and the copy in the continuous backup. That cannot be undone.`,
];

/**
 * Returns a warning that says how many values an `erase_after` period would erase immediately.
 * @type {(page: Page, path: string, period: string) => Promise<unknown>}
 */
async function dueWarning({ db, signal }, path, period) {
  try {
    /** @type {{due: number, complete: boolean}} */
    const { due, complete } = await db.request(`${path}/due`, {
      query: { erase_after: period },
      timeout: SEARCH_TIMEOUT,
      signal,
    });
    return html`<strong>This rule erases ${complete ? "" : "at least "}${counted(due, "value")} at once.</strong>`;
  } catch (error) {
    return html`<strong>It is not known how many values this rule erases at once.</strong> ${explained(error)}`;
  }
}

/** @type {(page: Page, tables: Table[]) => Form} */
const createForm = (page, tables) => ({
  title: "Create a table",
  verb: "Create the table",
  content: html`<label>Name <input name="name" required autocapitalize="none" spellcheck="false" /></label>
    ${selectField("Its records", "policy", POLICIES)} ${ruleFields({ proved: true, erasable: true })}`,
  warnings(field) {
    if (tables.some(({ name, declared }) => declared && name === field("name"))) {
      throw new Error("a table with this name exists already: choose another name, or change its rules");
    }
    return [
      html`Nobody can remove or rename the table “${stored(field("name"))}”. It stays ${field("policy")} permanently.`,
      ...ruleWarnings(changedRules(field, { erasable: true })),
    ];
  },
  send: (field) =>
    change(page, "tables", { body: { name: field("name"), policy: field("policy"), ...changedRules(field, {}) } }),
});

/** @type {(page: Page, table: Table) => Form} */
function alterForm(page, table) {
  const path = `tables/${encodeURIComponent(table.name)}`;
  return {
    title: `Change the rules of ${visible(table.name)}`,
    verb: "Change the rules",
    content: ruleFields(table),
    async warnings(field) {
      const rules = changedRules(field, table);
      const { erase_after: period = "off" } = rules;
      if (Object.values(rules).every((rule) => rule === undefined)) {
        throw new Error("the table has these rules already");
      }
      return [period !== "off" && (await dueWarning(page, path, period)), ...ruleWarnings(rules)];
    },
    send: (field) => change(page, path, { body: changedRules(field, table) }),
  };
}

/**
 * Returns the form that switches the implicit creation of tables on or off. `allowed` is the current setting.
 * @type {(page: Page, tables: Table[], allowed: boolean) => Form}
 */
const implicitForm = (page, tables, allowed) => ({
  title: allowed ? "Refuse unknown tables" : "Allow unknown tables",
  verb: allowed ? "Refuse them" : "Allow them",
  content: html`<p>A write to an unknown table ${allowed ? "currently creates that table implicitly and permanently" : "is currently rejected"}.</p>`,
  warnings: () =>
    tables
      .filter(({ name, declared }) => allowed && !declared && name !== "default")
      .map(({ name }) => html`“${stored(name)}” will reject writes until you create it.`),
  send: () => change(page, "implicit-tables", { body: { allowed: !allowed } }),
});

/** @type {import("./page.js").Open} */
export async function open(page) {
  /** @type {Promise<{tables: Table[], implicit_tables?: boolean}>} */
  const listed = page.db.request("tables", { signal: page.signal });
  const [{ tables, implicit_tables: allowed = true }, holds] = await Promise.all([listed, holdsOf(page)]);
  const rows = tables.map((table) => [
    html`<a href=${address("table", { table: table.name })}>${stored(table.name)}</a>`,
    html`<div class="row">${rulesOf(table, holds)}
      ${table.require ? html`<span class="tag">Requires ${stored(table.require)}</span>` : ""}</div>`,
    formButton(page, alterForm(page, table), "Change"),
  ]);
  return () => html`${adminHeading("Tables")}
    ${adminCard("Tables", formButton(page, createForm(page, tables)), ["Name", "Rules"], rows)}
    <p>${formButton(page, implicitForm(page, tables, allowed))}</p>`;
}
