// The form to log in. It stands in the place of any page, so a shared address leads to its page afterwards.

import { html, nothing } from "./lit/lit-html.js";
import { notice, submitted } from "./parts.js";
import { logIn, logInWithBrowser } from "./server.js";
import { explained } from "./text.js";

/**
 * @param {() => void} redraw
 * @param {() => void} done is called after the login
 */
export function loginView(redraw, done) {
  let refusal = "";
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
  return () => html`<form class="card login" @submit=${submit}>
    <h1 tabindex="-1">Log in</h1>
    <p class="soft">The administrator of this database gives you a name and a password.</p>
    <label>
      Name <input name="username" autocomplete="username" autocapitalize="none" spellcheck="false" required autofocus />
    </label>
    <label>Password <input name="password" type="password" autocomplete="current-password" required /></label>
    ${refusal ? notice("bad", refusal) : nothing}
    <button class="send" aria-disabled=${waiting}>${waiting ? html`<span class="spinner"></span>` : nothing}Log in</button>
    <button type="button" class="plain" @click=${() => attempt(logInWithBrowser)}>Use the browser’s password</button>
  </form>`;
}
