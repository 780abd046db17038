// The login that all pages of a server share, in all tabs. This file imports nothing and sends no request, because the page
// /check has it in its one script.

/**
 * @typedef {object} Login
 * @property {string} token of a session; empty if the browser sends its own password
 * @property {string} name
 * @property {number} expiresAt in microseconds since the Unix epoch; 0 if that is not known
 */

/** Several servers may share an origin behind a proxy. */
const LOGIN_ITEM = "blockdb login " + new URL(document.baseURI).pathname.replace(/[^/]*$/, "");

/** @type {string | null} The login of this page, in a browser that refuses to store anything. */
let unstoredLogin = null;

/** @returns {Login | undefined} */
export function storedLogin() {
  try {
    const login = JSON.parse(unstoredLogin ?? localStorage.getItem(LOGIN_ITEM) ?? "null");
    return login && !(login.expiresAt > 0 && login.expiresAt < Date.now() * 1000) ? login : undefined;
  } catch {
    return undefined;
  }
}

/** @param {Login | undefined} login undefined forgets it */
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

/** @param {() => void} listener is called when another tab logs in or out */
export function onLoginElsewhere(listener) {
  addEventListener("storage", ({ key }) => (key === LOGIN_ITEM || key === null) && listener());
}

/**
 * On a page beside the console, makes a link say who is logged in, or lead to the login and back.
 *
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
