// The login form. It is shown in place of the requested page, without changing the URL, so that a shared link still
// leads to its page after the login.

import { html, nothing } from "./lit/lit-html.js";
import { notice, submitted } from "./parts.js";
import { logIn, logInWithBrowser } from "./server.js";
import { beginSignOn, finishSignOn, loginMethods } from "./sign-on.js";
import { explained } from "./text.js";

/**
 * The error message of a failed single sign-on, or empty. The top-level await completes the sign-on before the console
 * shows its first page.
 */
let signOnRefusal = await finishSignOn().then(() => "", explained);

/**
 * Returns the function that renders the login form.
 * @param {() => void} redraw
 * @param {() => void} done called after a successful login
 */
export function loginView(redraw, done) {
  let [passwords, company] = [true, false];
  loginMethods().then(
    (methods) => {
      [passwords, company] = [methods.passwords, Boolean(methods.oidc?.client_id)];
      redraw();
    },
    // Ignore the failure and offer the password form. A login attempt then reports the server's problem.
    () => undefined,
  );
  let refusal = signOnRefusal;
  signOnRefusal = "";
  let waiting = false;
  const attempt = async (/** @type {() => Promise<void>} */ enter) => {
    if (waiting) {
      return;
    }
    [refusal, waiting] = ["", true];
    redraw();
    await enter().then(done, (error) => {
      [refusal, waiting] = [explained(error), false];
      redraw();
    });
  };
  const submit = submitted((field) => attempt(() => logIn(field("username"), field("password"))));
  const signOn = () =>
    beginSignOn().catch((error) => {
      refusal = explained(error);
      redraw();
    });
  const byPassword = () => html`<p class="soft">The administrator of this database gives you a name and a password.</p>
    <label>
      Name <input name="username" autocomplete="username" autocapitalize="none" spellcheck="false" required autofocus />
    </label>
    <label>Password <input name="password" type="password" autocomplete="current-password" required /></label>
    <button class="send" aria-disabled=${waiting}>${waiting ? html`<span class="spinner"></span>` : nothing}Log in</button>
    <button type="button" class="plain" @click=${() => attempt(logInWithBrowser)}>Use the browser’s password</button>`;
  return () => html`<form class="card login" @submit=${submit}>
    <h1 tabindex="-1">Log in</h1>
    ${refusal ? notice("bad", refusal) : nothing}
    ${company ? html`<button type="button" class="send" @click=${signOn}>Log in with your company’s account</button>` : nothing}
    ${passwords ? byPassword() : nothing}
    ${passwords || company ? nothing : notice("warn", "This server offers neither passwords nor single sign-on.")}
  </form>`;
}
