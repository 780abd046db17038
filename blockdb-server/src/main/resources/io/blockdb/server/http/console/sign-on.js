// Single sign-on at an identity provider, using OpenID Connect's authorization code flow with PKCE (RFC 7636). The
// browser fetches the access token itself, so the server needs no client secret.

import { RefusedError } from "./client/index.js";
import { connect } from "./server.js";
import { storeLogin } from "./session.js";

/**
 * @typedef {Record<"issuer" | "client_id" | "login_parameters" | "authorization_endpoint" | "token_endpoint", string>} Provider
 * @typedef {{provider: Provider, state: string, verifier: string, hash: string}} Attempt
 */

const ATTEMPT_ITEM = "blockdb sign-on";
const CONSOLE = new URL("console", document.baseURI).href;

/** @param {Uint8Array} bytes */
const base64Url = (bytes) =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");

const randomText = () => base64Url(crypto.getRandomValues(new Uint8Array(32)));

/** @returns {Promise<{passwords: boolean, oidc?: Provider}>} */
export const loginMethods = () => connect({ token: undefined }).request("auth/methods");

/** Starts a single sign-on by redirecting the browser to the identity provider. */
export async function beginSignOn() {
  const provider = (await loginMethods()).oidc;
  if (!provider?.authorization_endpoint) {
    throw new Error("This server cannot reach your identity provider. Tell its administrator.");
  }
  if (!isSecureContext) {
    throw new Error("Single sign-on needs HTTPS. Open the console with an address that begins with https://.");
  }
  /** @type {Attempt} */
  const attempt = {
    provider,
    state: randomText(),
    verifier: randomText(),
    hash: location.hash.startsWith("#/login") ? "" : location.hash,
  };
  sessionStorage.setItem(ATTEMPT_ITEM, JSON.stringify(attempt));
  const challenge = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(attempt.verifier));
  const url = new URL(provider.authorization_endpoint);
  url.search = String(
    new URLSearchParams({
      ...Object.fromEntries([...url.searchParams, ...new URLSearchParams(provider.login_parameters)]),
      response_type: "code",
      client_id: provider.client_id,
      redirect_uri: CONSOLE,
      state: attempt.state,
      code_challenge: base64Url(new Uint8Array(challenge)),
      code_challenge_method: "S256",
    }),
  );
  location.assign(url);
}

/**
 * Completes a single sign-on if the identity provider has just redirected the browser back, and restores the URL that
 * the user originally requested.
 */
export async function finishSignOn() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has("state")) {
    return;
  }
  /** @type {Attempt | null} */
  const attempt = JSON.parse(sessionStorage.getItem(ATTEMPT_ITEM) ?? "null");
  sessionStorage.removeItem(ATTEMPT_ITEM);
  history.replaceState(null, "", `${CONSOLE}#/login`);
  if (attempt?.state !== answer.get("state") || (answer.has("iss") && answer.get("iss") !== attempt.provider.issuer)) {
    throw new Error("This response does not match a login started in this tab. Log in again.");
  }
  const code = answer.get("code");
  if (!code) {
    throw refusal(Object.fromEntries(answer));
  }
  const token = await accessToken(attempt, code);
  /** @type {Promise<{name: string}>} */
  const who = connect({ token }).request("auth/whoami");
  const { name } = await who.catch((error) => {
    throw error instanceof RefusedError ? new Error(`${error.message}. ${describe(token)}`) : error;
  });
  storeLogin({ token, name, expiresAt: 0 });
  history.replaceState(null, "", CONSOLE + attempt.hash);
}

/** @param {Record<string, string>} answer */
const refusal = (answer) =>
  new Error(`The provider has refused the login: ${answer.error_description ?? answer.error}`);

/**
 * Exchanges an authorization code for an access token at the identity provider.
 * @param {Attempt} attempt
 * @param {string} code
 */
async function accessToken({ provider, verifier }, code) {
  const resource = new URLSearchParams(provider.login_parameters).get("resource");
  const body = new URLSearchParams({
    grant_type: "authorization_code",
    client_id: provider.client_id,
    redirect_uri: CONSOLE,
    code,
    code_verifier: verifier,
    ...(resource && { resource }),
  });
  /** @type {Record<string, string>} */
  const answer = await fetch(provider.token_endpoint, { method: "POST", body, signal: AbortSignal.timeout(60_000) })
    .then((response) => response.json())
    .catch(() => {
      throw new Error(`The provider has not answered. It must allow requests from the origin ${location.origin}.`);
    });
  if (!answer.access_token) {
    throw refusal(answer);
  }
  return answer.access_token;
}

/**
 * Returns a hint that helps an admin diagnose a rejected token: its subject, or that it is not a JWT. The server omits
 * the subject from its error messages, because they are logged.
 * @param {string} token
 */
function describe(token) {
  try {
    return `Your subject is ${JSON.parse(atob(token.split(".")[1].replaceAll("-", "+").replaceAll("_", "/"))).sub}`;
  } catch {
    return "The provider has issued no JSON Web Token: check auth.oidc.login_parameters.";
  }
}
