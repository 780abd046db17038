// The page on which an admin manages principals, their roles and their tokens.

import { adminCard, adminHeading, change, formButton, openForm } from "./admin.js";
import { html } from "./lit/lit-html.js";
import { icon, notice, saveButton, selectField, stored, time } from "./parts.js";
import { tablesOf } from "./revisions.js";
import { visible } from "./text.js";

/**
 * @typedef {import("./admin.js").Form} Form
 * @typedef {import("./page.js").Page} Page
 * @typedef {import("./server.js").Grant} Grant
 * @typedef {{id: string, name: string, state: string, grants: Grant[], subject?: string, claim?: string, group?: string}} Principal
 * @typedef {{token_id: string, principal: string, label: string, expires_at: number, state: string}} Token
 * @typedef {{passwords: boolean, oidc?: object}} LoginMethods
 */

const ROLES = [
  ["reader", "reader: reads values and histories"],
  ["writer", "writer: writes, but does not read"],
  ["auditor", "auditor: reads the ledger, without values"],
  ["admin", "admin: has all permissions"],
];

const LIFETIMES = [...[7, 30, 90, 365].map((days) => [String(days), `after ${days} days`]), ["0", "never"]];

/** @param {string[]} tables */
const grantFields = (tables) => html`${selectField("Role", "role", ROLES)}
  ${selectField("For the table", "table", [["", "all tables"], ...tables.map((name) => [name])])}`;

/** @param {import("./admin.js").Field} field */
const grantIn = (field) => ({ role: field("role"), table: field("table") || undefined });

/** @param {import("./admin.js").Field} field */
const adminWarning = (field) => field("role") === "admin" && "An admin can erase values, and can revoke your own role.";

/** @type {(label: string, required: boolean) => unknown} */
const passwordField = (label, required) =>
  html`<label>${label} <input name="password" type="password" minlength="8" autocomplete="new-password" ?required=${required} /></label>`;

const signOnFields = html`<label>Subject, for single sign-on <input name="subject" spellcheck="false" /></label>
  <label>Or a group, as tokens name it <input name="group" spellcheck="false" /></label>
  <label>The claim that lists the groups <input name="claim" placeholder="groups" spellcheck="false" /></label>`;

/** @type {(page: Page, tables: string[], methods: LoginMethods) => Form} */
const principalForm = (page, tables, { passwords, oidc }) => ({
  title: "Add a principal",
  verb: "Add the principal",
  content: html`<label>Name <input name="name" required autocapitalize="none" spellcheck="false" /></label>
    ${oidc ? signOnFields : ""}
    ${passwords ? passwordField("Password, if it needs one", false) : ""} ${grantFields(tables)}`,
  warnings: (field) => [
    !field("subject") &&
      html`The name “${stored(field("name"))}” stays in the ledger permanently. If personal data may have to be erased, use a
      neutral name, such as a personnel number.`,
    adminWarning(field),
  ],
  send: (field) =>
    change(page, "auth/principals", {
      body: {
        name: field("name"),
        subject: field("subject") || undefined,
        group: field("group") || undefined,
        claim: field("claim") || undefined,
        password: field("password") || undefined,
        ...grantIn(field),
      },
    }),
});

/**
 * Returns a principal's name, followed by its single sign-on group or subject if it has one, to distinguish equal
 * names.
 * @param {Principal} principal
 */
const fullName = ({ name, subject, claim, group }) =>
  group ? `${name} (${claim}: ${group})` : subject ? `${name} (subject ${subject})` : name;

/** @type {(page: Page, principal: Principal, tables: string[]) => unknown[]} */
function principalRow(page, principal, tables) {
  const { id, grants, group } = principal;
  const name = fullName(principal);
  const [path, who] = [`auth/principals/${id}`, visible(name)];
  const own = id === page.user.who.principal && "This is your own account. You may lock yourself out of these pages.";
  const chips = grants.map(({ role, table }) => {
    const words = table ? `${role} of ${visible(table)}` : role;
    /** @type {Form} */
    const revoke = {
      title: `Revoke ${words} from ${who}`,
      verb: "Revoke the role",
      content: html`<p>The role is revoked immediately. An admin can grant it again.</p>`,
      warnings: () => [role === "admin" && own],
      send: () => change(page, `${path}/grants`, { method: "DELETE", query: { role, table: table ?? undefined } }),
    };
    return html`<button type="button" class="chip" aria-label=${revoke.title} @click=${() => openForm(page, revoke)}>
      ${words}${icon("cross")}
    </button>`;
  });
  /** @type {Record<string, Form>} */
  const forms = {
    Grant: {
      title: `Grant a role to ${who}`,
      verb: "Grant the role",
      content: grantFields(tables),
      warnings: (field) => [adminWarning(field)],
      send: (field) => change(page, `${path}/grants`, { body: grantIn(field) }),
    },
    Password: {
      title: `Password of ${who}`,
      verb: "Set the password",
      content: html`${passwordField("New password", true)}${notice("warn", "The old password and its sessions become invalid immediately.")}`,
      send: (field) => change(page, `${path}/password`, { body: { password: field("password") } }),
    },
    Remove: {
      title: `Remove ${who}`,
      verb: "Remove the principal",
      content: notice(
        "warn",
        "This cannot be undone. Its password, tokens and sessions become invalid immediately. Its entries remain.",
      ),
      warnings: () => [own, !!principal.subject && "This erases the name and the subject. Older backups keep them."],
      send: () => change(page, path, { method: "DELETE" }),
    },
  };
  const buttons = Object.entries(forms)
    .filter(([label]) => !(group && label === "Password"))
    .map(([label, form]) => formButton(page, form, label));
  return [stored(name), html`<code>${id}</code>`, html`<div class="row">${chips}</div>`, buttons];
}

/** @type {(page: Page, names: Map<string, string>) => Form} */
function tokenForm(page, names) {
  let created = { token: "" };
  return {
    title: "Create a token",
    verb: "Create the token",
    content: html`${selectField("Principal", "principal", [["", "choose one"], ...names])}
      <label>Purpose <input name="label" required /></label> ${selectField("Expires", "days", LIFETIMES, "90")}`,
    warnings(field) {
      const name = names.get(field("principal"));
      if (!name) {
        throw new Error("choose the principal for which the token acts");
      }
      return [
        html`Whoever has the token acts as ${stored(name)}. The purpose “${stored(field("label"))}” stays in the ledger permanently.`,
      ];
    },
    async send(field) {
      const body = {
        principal: field("principal"),
        label: field("label"),
        expires_in_seconds: Number(field("days")) * 86_400,
      };
      created = await change(page, "auth/tokens", { body });
    },
    done: () =>
      page.dialog(
        "The new token",
        html`<p>Copy or save it now. The server cannot show it again.</p>
          <code class="secret">${created.token}</code>
          <p>${saveButton("Save the token", "blockdb.token", () => [created.token])}</p>`,
      ),
  };
}

/** @type {(page: Page, token: Token, name: string) => unknown[]} */
function tokenRow(page, { token_id: id, label, expires_at: end, state }, name) {
  const revoke = {
    title: `Revoke the token “${visible(label || id)}” of ${visible(name)}`,
    verb: "Revoke the token",
    content: notice("warn", "This cannot be undone. Programs that use the token lose access immediately."),
    send: () => change(page, `auth/tokens/${id}`, { method: "DELETE" }),
  };
  const expiry = state === "expired" ? "has expired" : end ? time(end) : "never";
  return [stored(name), html`<code>${id}</code>`, stored(label, 60), expiry, formButton(page, revoke, "Revoke")];
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const { db, user, signal } = page;
  if (!user.who.auth_enabled) {
    const how = html`Authentication is off, so all clients have full access. To enable it, stop the server, add the first
      admin with <code>blockdb-cli auth add-principal</code> and <code>auth set-password</code>, and start the server with
      <code>BLOCKDB_AUTH_ENABLED=true</code>.`;
    return () => html`${adminHeading("Principals")}${notice("info", how)}`;
  }
  /** @type {{principals: Principal[]}} */
  const { principals } = await db.request("auth/principals", { signal });
  /** @type {{tokens: Token[]}} */
  const { tokens } = await db.request("auth/tokens", { signal });
  /** @type {LoginMethods} */
  const methods = await db.request("auth/methods", { signal });
  const tables = (await tablesOf(page)).map(({ name }) => name);
  const active = principals
    .filter(({ state }) => state === "active")
    .sort((one, other) => one.name.localeCompare(other.name));
  const names = new Map(active.filter(({ group }) => !group).map((principal) => [principal.id, fullName(principal)]));
  const principalRows = active.map((principal) => principalRow(page, principal, tables));
  const tokenRows = active.flatMap(({ id, name }) =>
    tokens
      .filter(({ principal, state }) => principal === id && state !== "revoked")
      .map((token) => tokenRow(page, token, name)),
  );
  return () => html`${adminHeading("Principals")}
    ${isSecureContext ? "" : notice("warn", "This page was loaded over plain HTTP. Others can read passwords and tokens in transit.")}
    ${adminCard("Principals", formButton(page, principalForm(page, tables, methods)), ["Name", "Id", "Roles"], principalRows)}
    ${adminCard("Tokens", formButton(page, tokenForm(page, names)), ["Principal", "Id", "Purpose", "Expires"], tokenRows)}`;
}
