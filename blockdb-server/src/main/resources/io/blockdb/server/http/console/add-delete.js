// The forms that add and delete a record. Each has a confirmation step that says what is permanent.

import { change } from "./admin.js";
import { toBase64 } from "./client/codec.js";
import { RefusedError } from "./client/index.js";
import { authorIn, referenceFields, referenceWarning } from "./correct.js";
import { leavesOf } from "./fields.js";
import { html, nothing } from "./lit/lit-html.js";
import { address } from "./page.js";
import { notice, stored } from "./parts.js";
import { inWords } from "./revisions.js";
import { fieldsView } from "./values.js";

/**
 * @typedef {import("./admin.js").Form} Form
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./revisions.js").Table} Table
 */

/**
 * Waits for a conditional write, and replaces the error of a failed condition with an explanation.
 * @type {(write: Promise<unknown>, explanation: string) => Promise<unknown>}
 */
const onCondition = (write, explanation) =>
  write.catch((error) => {
    throw error instanceof RefusedError && error.reason === "CONDITION_FAILED" ? new Error(explanation) : error;
  });

/**
 * Says what can happen to a new record in a table.
 * @param {Omit<Table, "name">} table
 */
function permanenceOf({ policy, erasable, keep, erase_after }) {
  return [
    policy === "versioned"
      ? "The table is versioned: you can correct or delete the record later, but its history keeps this entry."
      : "The table is write-once: nobody can ever change or delete this record.",
    !erasable
      ? "The table is not erasable: nobody can ever erase the key or the value."
      : `An administrator can erase the value${keep ? ` after ${inWords(keep)}` : ""}, but never the key.`,
    erasable && erase_after && `The value is erased automatically after ${inWords(erase_after)}.`,
  ]
    .filter(Boolean)
    .join(" ");
}

/**
 * Fetches the current settings of the table that a record is to be added to. Returns undefined if the write would
 * create the table, and throws if the user may not write to it.
 * @type {(page: Page, name: string) => Promise<Table | undefined>}
 */
async function writableTable({ db, user, signal }, name) {
  if (name.startsWith("_")) {
    throw new Error("names that begin with _ are reserved for system tables: choose another table");
  }
  if (!user.writes(name)) {
    throw new Error(`you may not write to the table ${name}: ask the administrator for the writer role`);
  }
  /** @type {{tables: Table[], implicit_tables?: boolean}} */
  const { tables, implicit_tables: implicit = true } = await db.request("tables", { signal });
  const table = tables.find((one) => one.name === name);
  if (!table && !implicit) {
    throw new Error(`there is no table with the name ${name}: check the name, or have an administrator create it`);
  }
  return table;
}

/**
 * Returns the form that adds a record, on condition that its key is absent. A condition requires read permission, so
 * for other users the write is unconditional, and the form warns of that.
 * @param {Page} page
 * @param {string} [fixed] the table to add to. Default: the user enters a name
 * @returns {Form}
 */
export function additionForm(page, fixed) {
  /** @param {import("./admin.js").Field} field */
  const recordIn = (field) => ({ table: fixed ?? field("table").trim(), key: field("key"), value: field("value") });
  return {
    title: "Add a record",
    verb: "Add the record",
    next: "Review",
    content: html`${fixed ? nothing : html`<label>Table <input name="table" required autocapitalize="none" spellcheck="false" /></label>`}
      <label>Key <input name="key" required autocapitalize="none" spellcheck="false" /></label>
      <label>Value <textarea name="value" rows="6" spellcheck="false" placeholder='JSON such as {"amount": 12.50}, or text'></textarea></label>
      ${referenceFields(page)}`,
    async warnings(field) {
      const { table: name, key, value } = recordIn(field);
      const bytes = new TextEncoder().encode(value);
      const reference = referenceWarning(page, field);
      const table = await writableTable(page, name);
      return [
        !table &&
          html`<strong>There is no table “${stored(name)}”. This write creates it</strong>, write-once and not erasable.
            Nobody can remove or rename a table.`,
        table?.policy === "versioned" &&
          !page.user.reads(name) &&
          "You may not read this table, so the key cannot be checked. If a record has this key, your value replaces it.",
        key !== key.trim() && "The key begins or ends with a space, which becomes part of it.",
        /^\s*[[{]/.test(value) &&
          leavesOf(bytes)[0].type === "raw" &&
          "The value is not valid JSON with each name once, so it is stored as text without fields. Check its quotes and commas.",
        html`<p>“${stored(key)}” will be added to ${stored(name)}${value ? ":" : ", with an empty value."}</p>
          ${value ? fieldsView(bytes) : nothing}
          <p>${permanenceOf(table ?? { policy: "write-once", erasable: false })} ${reference}</p>`,
      ];
    },
    async send(field) {
      const record = recordIn(field);
      const condition = page.user.reads(record.table) ? { if_absent: true } : {};
      await onCondition(
        change(page, "put", { body: { ...record, ...authorIn(page, field), ...condition } }),
        "nothing was added, because the table already has a record with this key",
      );
      return record;
    },
    done(record) {
      const { table, key } = /** @type {ReturnType<typeof recordIn>} */ (record);
      if (page.user.reads(table)) {
        page.go(address("record", { table, key }));
      } else {
        page.dialog("Record added", notice("good", html`“${stored(key)}” was added to ${stored(table)}.`));
      }
    },
  };
}

/**
 * Returns the form that deletes a record of a versioned table, on condition that it has not changed meanwhile.
 * @param {Page} page
 * @param {Table} table
 * @param {import("./revisions.js").Revision} revision the record's latest revision
 * @returns {Form}
 */
export function deletionForm(page, { name: table, erasable }, { key, sequence }) {
  const values = erasable
    ? "They stay readable unless they are erased, which an administrator can do separately."
    : "The table is not erasable, so they stay readable for ever.";
  return {
    title: "Delete the record",
    verb: "Delete the record",
    next: "Review",
    content: referenceFields(page),
    warnings: (field) => [
      html`<p>“${stored(key)}” disappears from the lists and totals of ${stored(table)}. You can add the key again.</p>
        <p><strong>Deleting does not erase.</strong> The history records this deletion for ever, and keeps the earlier
          values. ${values} ${referenceWarning(page, field)}</p>`,
    ],
    send(field) {
      const operations = [{ type: "delete", key: toBase64(key), if_sequence: sequence }];
      return onCondition(
        change(page, "batch", { body: { table, encoding: "base64", operations, ...authorIn(page, field) } }),
        "nothing was deleted, because somebody has changed this record meanwhile. Load the page again to see their change",
      );
    },
  };
}
