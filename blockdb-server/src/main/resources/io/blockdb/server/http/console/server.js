// Access to the server that served the console: clients, login and logout, and the user's permissions.

import { BlockDb, RefusedError } from "./client/index.js";
import { storedLogin, storeLogin } from "./session.js";

/**
 * @typedef {{role: "reader" | "writer" | "auditor" | "admin", table?: string | null}} Grant
 * @typedef {{auth_enabled: boolean, authenticated: boolean, principal: string | null, name: string | null, grants: Grant[]}} Who
 */

const ADDRESS = new URL(".", document.baseURI).href;

/** The timeout of a search, in milliseconds. It is long because a search may scan a whole table. */
export const SEARCH_TIMEOUT = 120_000;

/** Whether the server has turned out to require the browser's TLS client certificate. */
let needsCertificate = false;

/**
 * Calls `fetch`, and includes the browser's own credentials (stored password or client certificate) only if they are
 * needed. Otherwise the browser would interrupt the page with a password prompt.
 * @param {string} url
 * @param {RequestInit} init
 */
async function send(url, init) {
  const own = needsCertificate || storedLogin()?.token === "";
  try {
    return await fetch(url, { ...init, credentials: own ? "same-origin" : "omit" });
  } catch (error) {
    if (own || !url.endsWith("/whoami")) {
      throw error;
    }
    const response = await fetch(url, { ...init, credentials: "same-origin" });
    needsCertificate = true;
    return response;
  }
}

/**
 * Creates a client with the user's login. It retries only briefly, because the user is waiting, and logs no warnings,
 * because the pages show them.
 * @param {import("./client/index.js").Options} [options]
 */
export function connect(options = {}) {
  const token = storedLogin()?.token || undefined;
  return new BlockDb(ADDRESS, { token, fetch: send, retryFor: 4000, onWarning: () => {}, ...options });
}

/**
 * Fetches a health report. It bypasses the client, which would treat the status 503 as an error and discard the report.
 * @template T
 * @param {"health" | "cluster/health"} path
 * @param {AbortSignal} signal
 * @returns {Promise<T>}
 */
export async function healthReport(path, signal) {
  return (await send(ADDRESS + path, { signal })).json();
}

/**
 * Returns a request's response, or undefined if the server rejects the request with one of the given HTTP statuses.
 * @template T
 * @param {number[]} statuses
 * @param {Promise<T>} request
 * @returns {Promise<T | undefined>}
 */
export function unless(statuses, request) {
  return request.catch((error) =>
    error instanceof RefusedError && statuses.includes(error.status) ? undefined : Promise.reject(error),
  );
}

/**
 * The user's permissions, as defined in docs/operate/auth.md. They only determine what the pages offer; the server
 * enforces them.
 */
export class User {
  /** @param {Who} who */
  constructor(who) {
    this.who = who;
    this.isAdmin = !who.auth_enabled || this.#has("admin");
    this.audits = this.isAdmin || this.#has("auditor");
  }

  /**
   * Returns whether the user has a role for a table.
   * @param {Grant["role"]} role
   * @param {string} [table] default: any table
   */
  #has(role, table) {
    return this.who.grants.some((grant) => grant.role === role && (!table || (grant.table ?? table) === table));
  }

  /**
   * Returns whether the user may read a table's values.
   * @param {string} [table] default: any table other than a system table
   */
  reads(table) {
    if (table?.startsWith("_")) {
      return this.audits && table !== "_credentials" && table !== "_parts";
    }
    return this.isAdmin || !this.who.authenticated || this.#has("reader", table);
  }

  /**
   * Returns whether the user may see a table's keys, authors and proofs.
   * @param {string} [table] default: any table
   */
  sees(table) {
    return this.audits || this.reads(table);
  }

  /**
   * Returns whether the user may write to a table.
   * @param {string} [table] default: any table
   */
  writes(table) {
    return this.isAdmin || this.#has("writer", table);
  }
}

/**
 * Fetches the user's identity and permissions, and discards a stored login that is no longer valid. Returns undefined
 * if the server requires a login.
 * @param {AbortSignal} [signal]
 * @returns {Promise<User | undefined>}
 */
export async function whoAmI(signal) {
  const login = storedLogin();
  /** @type {Who | undefined} */
  const who = await unless([401], connect().request("auth/whoami", { signal }));
  if (login && !who?.authenticated && storedLogin()?.token === login.token) {
    storeLogin(undefined);
    return whoAmI(signal);
  }
  return who && new User(who);
}

/**
 * @param {string} username
 * @param {string} password
 */
export async function logIn(username, password) {
  /** @type {{token: string, name: string, expires_at: number}} */
  const session = await connect({ token: undefined, retryFor: 0 }).request("auth/login", {
    body: { username, password },
    // Password hashing is deliberately slow, and slower still on a busy server.
    timeout: 60_000,
  });
  storeLogin({ token: session.token, name: session.name, expiresAt: session.expires_at });
}

/**
 * Logs in with HTTP Basic authentication: the browser sends the password that it has stored for this server, or prompts
 * for one.
 */
export async function logInWithBrowser() {
  storeLogin({ token: "", name: "", expiresAt: 0 });
  const name = (await whoAmI())?.who.name;
  if (!name) {
    throw new Error("The browser has no password that this server accepts.");
  }
  storeLogin({ token: "", name, expiresAt: 0 });
}

/**
 * Discards the stored login, and then ends its session on the server. The login is discarded even if that request
 * fails.
 */
export async function logOut() {
  const [db, token] = [connect(), storedLogin()?.token];
  storeLogin(undefined);
  if (token) {
    // Ignore a rejection: the session may have ended already, and a single sign-on token has no session.
    await unless([401, 409], db.request("auth/logout", { body: {} }));
  }
}
