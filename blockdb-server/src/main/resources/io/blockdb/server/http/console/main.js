// The console's entry point, with the router and the layout shared by all pages. The URL's fragment selects the page,
// such as #/table?table=payments.

import { RefusedError, UnprovedError } from "./client/index.js";
import { keyed } from "./lit/directives/keyed.js";
import { html, nothing, render } from "./lit/lit-html.js";
import { loginView } from "./login.js";
import { Mismatch, unpinnedNotice } from "./marks.js";
import { address } from "./page.js";
import { heading, icon, notice } from "./parts.js";
import { currentPosition, restorePosition, savePosition } from "./position.js";
import { refusalView } from "./refusal.js";
import { connect, logOut, whoAmI } from "./server.js";
import { onLoginElsewhere } from "./session.js";
import { explained } from "./text.js";
import { contradiction, isPinned, openTrust, PLAIN_HTTP } from "./trust.js";
import { chooseZone, ZONES, zone } from "./zone.js";

/**
 * @typedef {import("./server.js").User} User
 * @typedef {object} Route
 * @property {() => Promise<{open: import("./page.js").Open}>} load
 * @property {string} section the page's menu item, which links to the first route of that section
 * @property {boolean} [unmarked] whether the page shows no proof status marks
 * @property {(user: User) => boolean} [allowed] whether a user may open the page. Default: everybody may
 */

/** @type {Omit<Route, "load">} */
const ADMIN = { section: "Admin", unmarked: true, allowed: (user) => user.isAdmin };

/** @type {[string, Route][]} */
const ROUTES = [
  ["", { section: "Overview", load: () => import("./overview.js") }],
  ["activity", { section: "Activity", load: () => import("./activity.js"), allowed: (user) => user.sees() }],
  ["tables", { section: "Browse", load: () => import("./tables.js"), unmarked: true, allowed: (user) => user.sees() }],
  ["table", { section: "Browse", load: () => import("./table.js"), allowed: (user) => user.sees() }],
  ["changes", { section: "Browse", load: () => import("./changes.js"), allowed: (user) => user.sees() }],
  ["record", { section: "Browse", load: () => import("./record.js"), allowed: (user) => user.sees() }],
  ["transaction", { section: "Browse", load: () => import("./transaction.js"), allowed: (user) => user.sees() }],
  ["ledger", { section: "Ledger", load: () => import("./ledger.js"), allowed: (user) => user.audits }],
  [
    "import",
    { section: "Import", load: () => import("./import.js"), unmarked: true, allowed: (user) => user.writes() },
  ],
  ["principals", { ...ADMIN, load: () => import("./admin-principals.js") }],
  ["rules", { ...ADMIN, load: () => import("./admin-tables.js") }],
  ["holds", { ...ADMIN, load: () => import("./admin-holds.js") }],
  ["trust", { section: "Trust", load: () => import("./pinning.js"), unmarked: true }],
];

/** @param {string} path */
const routeOf = (path) => ROUTES.find(([name]) => name === path)?.[1];

/** The state of the user interface, which `draw` renders. */
const shown = {
  visit: new AbortController(),
  hash: "",
  path: "",
  loading: true,
  /** @type {User | undefined} */
  user: undefined,
  /** Identifies the page, user, table and key. Input fields keep their typed text until this value changes. */
  identity: "",
  /** @type {() => unknown} */
  view: () => nothing,
  /** @type {{title: string, content: unknown} | undefined} */
  dialog: undefined,
  /** The error message of the user's last action, or empty. */
  failure: "",
};

/** @param {string} selector */
const focus = (selector) => /** @type {HTMLElement | null} */ (document.querySelector(selector))?.focus();

/** @param {User} user */
function menu(user) {
  const current = routeOf(shown.path)?.section;
  const firsts = ROUTES.filter(([, route], i, all) => all[i - 1]?.[1].section !== route.section);
  return html`<nav class="menu" aria-label="Pages">
    ${firsts
      .filter(([, { allowed }]) => allowed?.(user) ?? true)
      .map(
        ([path, { section }]) =>
          html`<a href=${address(path)} aria-current=${section === current ? "page" : nothing}>${section}</a>`,
      )}
  </nav>`;
}

/** @param {User} user */
function account({ who }) {
  if (!who.authenticated) {
    return who.auth_enabled ? html`<a class="button" href=${address("login")}>Log in</a>` : nothing;
  }
  const leave = async () => {
    const failure = await logOut().then(() => "", explained);
    await visit();
    shown.failure = failure && `Your session may still be active on the server. ${failure}`;
    draw();
  };
  const roles = [...new Set(who.grants.map(({ role }) => role))].join(", ");
  return html`<span class="who"><bdi>${who.name}</bdi> <span class="soft">${roles || "no role"}</span></span>
    <button type="button" @click=${leave}>Log out</button>`;
}

function zoneButton() {
  const other = ZONES.find((one) => one !== zone);
  const choose = () => {
    chooseZone(other ?? zone);
    visit();
  };
  return other && html`<button type="button" class="link" @click=${choose}>Show them in ${other}</button>`;
}

function draw() {
  const { user, dialog, failure } = shown;
  const dismiss = () => {
    shown.failure = "";
    draw();
  };
  const dismissing = html`<button type="button" @click=${dismiss}>Close</button>`;
  render(
    html`<button type="button" class="skip" @click=${() => focus("h1")}>Skip to the content</button>
      <header class="bar">
        <div class="within">
          <a class="name" href=${address("")}><img src="docs/icon.svg" alt="" width="26" height="26" />BlockDB</a>
          ${user ? html`${menu(user)}<div class="account">${account(user)}</div>` : nothing}
        </div>
        ${shown.loading ? html`<div class="progress"></div>` : nothing}
      </header>
      <main class="within" aria-busy=${shown.loading} data-address=${shown.hash}>
        ${keyed(shown.identity, shown.view())}
        ${failure ? html`<div class="toast">${notice("bad", failure)}${dismissing}</div>` : nothing}
      </main>
      <footer class="within">
        <a href="check">Check a file</a><a href="docs">HTTP API</a><span>All times are in ${zone}. ${zoneButton()}</span>
      </footer>
      <dialog aria-labelledby="dialog-title" closedby="any" @close=${emptyDialog}>
        <div class="title">
          <h2 id="dialog-title">${dialog?.title}</h2>
          <button type="button" class="plain" aria-label="Close" @click=${closeDialog}>${icon("cross")}</button>
        </div>
        ${dialog?.content}
      </dialog>`,
    document.body,
  );
}

function closeDialog() {
  document.querySelector("dialog")?.close();
}

/** Discards a closed dialog's content, so that no password or token stays in the document. */
function emptyDialog() {
  if (!document.querySelector("dialog")?.open) {
    shown.dialog = undefined;
    draw();
  }
}

let drawing = false;

/** Schedules a redraw. Calls in quick succession are coalesced into one. */
function redraw() {
  if (!drawing) {
    drawing = true;
    setTimeout(() => {
      drawing = false;
      draw();
    });
  }
}

/**
 * Creates the `Page` context for one visit of a page.
 * @param {User} user
 * @param {URLSearchParams} params
 * @param {AbortSignal} signal
 * @returns {import("./page.js").Page}
 */
function pageOf(user, params, signal) {
  const db = connect();
  const busy = new Set();
  /** @type {ReturnType<typeof openTrust> | undefined} */
  let trust;
  return {
    params,
    signal,
    db,
    user,
    // Once the user has left the page, its requests are aborted. Those expected failures must not cause a redraw.
    redraw: () => signal.aborted || redraw(),
    reload: visit,
    go(hash) {
      const before = location.hash;
      location.hash = hash;
      if (location.hash === before) {
        visit();
      }
    },
    lengths: currentPosition().lengths,
    closeDialog,
    trust: () => (trust ??= openTrust(db, signal)),
    isBusy: (name) => busy.has(name),
    async act(name, work) {
      if (busy.has(name)) {
        return;
      }
      busy.add(name);
      shown.failure = "";
      draw();
      try {
        await work();
      } catch (error) {
        if (!signal.aborted && isLoggedOut(error)) {
          await visit();
        } else if (!signal.aborted) {
          shown.failure = explained(error);
        }
      }
      busy.delete(name);
      draw();
    },
    dialog(title, content) {
      shown.dialog = { title, content };
      draw();
      document.querySelector("dialog")?.showModal();
    },
  };
}

/** @param {unknown} error */
const isLoggedOut = (error) => error instanceof RefusedError && error.status === 401;

/**
 * Returns the view of a page that only shows a message, with buttons to retry and to go to the Overview page.
 * @param {string} title
 * @param {string} text
 * @param {"warn" | "bad"} [tone]
 */
function messageView(title, text, tone = "warn") {
  return () => html`${heading(title)} ${notice(tone, text)}
    <p class="row">
      <button type="button" @click=${visit}>Try again</button><a class="button" href=${address("")}>Go to the overview</a>
    </p>`;
}

/**
 * Loads the page at a path, and returns its view. Returns the login form or an error page instead if the user may not
 * open the page, or if the server contradicts the pinned key or checkpoint.
 * @param {User | undefined} user
 * @param {string} path
 * @param {URLSearchParams} params
 * @param {AbortSignal} signal
 * @returns {Promise<() => unknown>}
 */
async function viewOf(user, path, params, signal) {
  if (path === "login") {
    const back = params.get("back") ?? "";
    const onward = () => location.replace(["docs", "check"].includes(back) ? back : address(""));
    if (user && (user.who.authenticated || !user.who.auth_enabled)) {
      return messageView(
        "No login is needed",
        user.who.name ? "You are logged in." : "This server does not require a login.",
      );
    }
    return loginView(redraw, onward);
  }
  if (!user) {
    return loginView(redraw, visit);
  }
  const route = routeOf(path);
  if (!route) {
    return messageView("There is no such page", "Check that the address is complete.");
  }
  if (route.allowed?.(user) === false) {
    return user.who.authenticated
      ? messageView(
          "Your role does not include this page",
          "The administrator of this database can give you another role.",
        )
      : loginView(redraw, visit);
  }
  const page = pageOf(user, params, signal);
  const refused = path !== "trust" && isPinned() ? await contradiction(page.trust(), signal) : undefined;
  if (refused) {
    return refusalView(refused);
  }
  const unpinned = route.unmarked || isPinned() ? undefined : page.trust().catch(() => undefined);
  const [view, trust] = [await (await route.load()).open(page), await unpinned];
  if (!isSecureContext && !route.unmarked) {
    return () => html`${notice("warn", PLAIN_HTTP)}${view()}`;
  }
  return () => html`${trust ? unpinnedNotice(page, trust) : nothing}${view()}`;
}

/** Loads and shows the page that the URL names. The previous page stays visible until the new one has loaded. */
async function visit() {
  savePosition();
  shown.visit.abort();
  shown.visit = new AbortController();
  const { signal } = shown.visit;
  const { hash } = location;
  const [, path = "", query] = /^#\/?([^?]*)\??(.*)$/s.exec(hash) ?? [];
  const params = new URLSearchParams(query);
  Object.assign(shown, { loading: true, failure: "" });
  closeDialog();
  draw();
  let { user } = shown;
  let view;
  try {
    user = await whoAmI(signal);
    view = await viewOf(user, path, params, signal);
  } catch (error) {
    view = isLoggedOut(error)
      ? loginView(redraw, visit)
      : error instanceof UnprovedError || error instanceof Mismatch
        ? messageView("The proof does not match", `${explained(error)} Tell the owner of the database.`, "bad")
        : messageView("This page cannot be shown", explained(error));
  }
  if (signal.aborted) {
    return;
  }
  const identity = JSON.stringify([path, user?.who.principal, params.get("table"), params.get("key")]);
  const moved = identity !== shown.identity && shown.identity !== "";
  const hadFocus = document.activeElement !== document.body;
  const field = document.activeElement?.getAttribute("name") ?? "";
  Object.assign(shown, { user, view, hash, path, identity, loading: false });
  draw();
  document.title = `${document.querySelector("h1")?.textContent?.trim()} · BlockDB`;
  if (moved) {
    scrollTo(0, 0);
    focus("h1");
  } else if (hadFocus && document.activeElement === document.body) {
    // The focused control has disappeared. Focus the field with the same name if there is one, and otherwise the
    // heading.
    focus("h1");
    focus(`main [name="${field}"]`);
  }
  restorePosition();
  focus("[autofocus]");
}

// The server also serves the console at /ledger. Rewrite such a URL to the record's page if it names a key, and
// otherwise to the Ledger page.
if (location.pathname.endsWith("/ledger")) {
  const params = new URLSearchParams(location.hash.slice(1));
  history.replaceState(
    null,
    "",
    "console" + address(params.has("key") || params.has("key64") ? "record" : "ledger", params),
  );
}
addEventListener("hashchange", visit);
onLoginElsewhere(visit);
visit();
