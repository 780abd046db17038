// The connection to the server that has sent this page, and what the user may do there.

import { BlockDb, RefusedError } from "./client/index.js";
import { storedLogin, storeLogin } from "./session.js";

/**
 * @typedef {{role: "reader" | "writer" | "auditor" | "admin", table?: string | null}} Grant
 * @typedef {{auth_enabled: boolean, authenticated: boolean, principal: string | null, name: string | null, grants: Grant[]}} Who
 */

const ADDRESS = new URL(".", document.baseURI).href;

/** In milliseconds. A search may read a whole table. */
export const SEARCH_TIMEOUT = 120_000;

/** Whether the server accepts no connection without the browser's certificate. */
let needsCertificate = false;

/**
 * Sends the browser's own credentials only if they are needed. Otherwise the browser would interrupt the page to ask for a
 * password.
 *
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
 * A client with the user's login. It gives up soon, because somebody is waiting. It logs no warnings, because the pages
 * show them.
 *
 * @param {import("./client/index.js").Options} [options]
 */
export function connect(options = {}) {
  const token = storedLogin()?.token || undefined;
  return new BlockDb(ADDRESS, { token, fetch: send, retryFor: 4000, onWarning: () => {}, ...options });
}

/**
 * Reads a report on the server's health. The client would take one with the status 503 for a refusal, and drop what it says.
 *
 * @template T
 * @param {"health" | "cluster/health"} path
 * @param {AbortSignal} signal
 * @returns {Promise<T>}
 */
export async function healthReport(path, signal) {
  return (await send(ADDRESS + path, { signal })).json();
}

/**
 * The answer to a request; undefined if the server refuses it with one of some statuses.
 *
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

/** The rights of the user, as docs/operate/auth.md gives them. They choose what the pages offer; the server enforces them. */
export class User {
  /** @param {Who} who */
  constructor(who) {
    this.who = who;
    this.isAdmin = !who.auth_enabled || this.#has("admin");
    this.audits = this.isAdmin || this.#has("auditor");
  }

  /**
   * @param {Grant["role"]} role
   * @param {string} [table] default: any
   */
  #has(role, table) {
    return this.who.grants.some((grant) => grant.role === role && (!table || (grant.table ?? table) === table));
  }

  /** @param {string} [table] default: any table of a client */
  reads(table) {
    if (table?.startsWith("_")) {
      return this.audits && table !== "_credentials" && table !== "_parts";
    }
    return this.isAdmin || !this.who.authenticated || this.#has("reader", table);
  }

  /**
   * Whether the user may see keys, authors and proofs.
   *
   * @param {string} [table] default: any
   */
  sees(table) {
    return this.audits || this.reads(table);
  }

  /** @param {string} [table] default: any */
  writes(table) {
    return this.isAdmin || this.#has("writer", table);
  }
}

/**
 * Asks the server who the user is. Undefined if it demands a login.
 *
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
    // Checking a password is slow on purpose, and slower on a busy server.
    timeout: 60_000,
  });
  storeLogin({ token: session.token, name: session.name, expiresAt: session.expires_at });
}

/** Lets the browser send the password that it has for this server, or ask for one. */
export async function logInWithBrowser() {
  storeLogin({ token: "", name: "", expiresAt: 0 });
  const name = (await whoAmI())?.who.name;
  if (!name) {
    throw new Error("The browser has no password that this server accepts.");
  }
  storeLogin({ token: "", name, expiresAt: 0 });
}

/** Forgets the login in any case, and ends its session on the server. */
export async function logOut() {
  const [db, token] = [connect(), storedLogin()?.token];
  storeLogin(undefined);
  if (token) {
    // A token of single sign-on has no session.
    await unless([401, 409], db.request("auth/logout", { body: {} }));
  }
}
