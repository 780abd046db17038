// Stores the login that all pages and tabs of one server share. This file has no imports and sends no requests, because
// it is inlined into the self-contained /check page.

/**
 * @typedef {object} Login
 * @property {string} token the bearer token; empty if the browser sends its own password
 * @property {string} name
 * @property {number} expiresAt in microseconds since the Unix epoch; 0 if that is not known
 */

/**
 * The localStorage key of the login. It includes the base path, because several servers may share an origin behind a
 * proxy.
 */
const LOGIN_ITEM = "blockdb login " + new URL(document.baseURI).pathname.replace(/[^/]*$/, "");

/**
 * The login as JSON, kept in memory if the browser denies access to localStorage.
 * @type {string | null}
 */
let unstoredLogin = null;

/**
 * Returns the stored login, or undefined if there is none or it has expired.
 * @returns {Login | undefined}
 */
export function storedLogin() {
  try {
    const login = JSON.parse(unstoredLogin ?? localStorage.getItem(LOGIN_ITEM) ?? "null");
    return login && !(login.expiresAt > 0 && login.expiresAt < Date.now() * 1000) ? login : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Stores the login for all tabs.
 * @param {Login | undefined} login undefined removes the stored login
 */
export function storeLogin(login) {
  try {
    if (login) {
      localStorage.setItem(LOGIN_ITEM, JSON.stringify(login));
    } else {
      localStorage.removeItem(LOGIN_ITEM);
    }
  } catch {
    unstoredLogin = JSON.stringify(login ?? null);
  }
}

/**
 * Registers a listener that is called when another tab logs in or out.
 * @param {() => void} listener
 */
export function onLoginElsewhere(listener) {
  addEventListener("storage", ({ key }) => (key === LOGIN_ITEM || key === null) && listener());
}

/**
 * Keeps the login link of the /docs or /check page up to date. The link shows who is logged in, or leads to the
 * console's login form and back.
 * @param {HTMLAnchorElement} link
 * @param {"docs" | "check"} page
 */
export function showLogin(link, page) {
  const update = () => {
    const login = storedLogin();
    link.textContent = login ? `Logged in as ${login.name}` : "Log in";
    link.href = login ? "console" : `console#/login?back=${page}`;
  };
  link.hidden = !location.protocol.startsWith("http");
  update();
  onLoginElsewhere(update);
}
