// The Trust page, on which the user pins a public key and a checkpoint in this browser.

import { savedText } from "./client/verifier/saved.js";
import { html, nothing } from "./lit/lit-html.js";
import { fingerprintList } from "./marks.js";
import { action, facts, heading, notice, saveButton, submitted } from "./parts.js";
import { counted, explained } from "./text.js";
import {
  contradiction,
  fingerprintsOf,
  PLAIN_HTTP,
  pin,
  pinnedCheckpoints,
  pinnedKeys,
  servedKeys,
  unpin,
} from "./trust.js";

/** @typedef {import("./page.js").Page} Page */

const FILE_BYTES_MAX = 1 << 20;

/**
 * Renders a text area, and a file chooser that fills the text area from a file.
 * @param {Page} page
 * @param {string} name
 * @param {string} label
 * @param {boolean} required
 */
function pasted(page, name, label, required) {
  const read = (/** @type {Event} */ event) => {
    const { files, form } = /** @type {HTMLInputElement} */ (event.target);
    const field = /** @type {HTMLTextAreaElement} */ (form?.elements.namedItem(name));
    return page.act(name, async () => {
      if (files?.[0]) {
        field.value = savedText(new Uint8Array(await files[0].slice(0, FILE_BYTES_MAX).arrayBuffer()));
      }
    });
  };
  return html`<label>${label} <textarea name=${name} rows="3" spellcheck="false" ?required=${required}></textarea></label>
    <input type="file" aria-label="File with the ${name}" @change=${read} />`;
}

/** @param {Page} page */
async function unpinnedView(page) {
  const keys = await servedKeys(page.db, page.signal);
  const fingerprints = await fingerprintsOf(keys);
  const pinGiven = submitted((field) =>
    page.act("Pin", () => pin(field("key"), field("checkpoint")).then(page.reload)),
  );
  const warning = html`Nothing is pinned. This browser checks proofs with the key supplied by the server, so it would not
    notice a server that has replaced both its history and its key.`;
  return () => html`${notice("warn", warning)}
    <div class="halves">
      <form class="card" aria-labelledby="given" @submit=${pinGiven}>
        <h2 id="given">Pin the owner’s key</h2>
        <p class="soft">
          This is the safer way. Get the key or the key list from the owner of the database, and not through this server. A
          checkpoint from an earlier visit also shows whether the history was changed since then.
        </p>
        ${pasted(page, "key", "Key", true)} ${pasted(page, "checkpoint", "Checkpoint, if you have one", false)}
        <p><button class="send">Pin</button></p>
      </form>
      <section class="card" aria-labelledby="served">
        <h2 id="served">Pin what the server shows today</h2>
        <p class="soft">
          This browser will then detect any rewrite of the server’s history. Compare this fingerprint of its key with the owner’s, for
          example by telephone.
        </p>
        ${fingerprintList(fingerprints)}
        <p>${action(page, "Pin the server’s key", () => pin(keys, "").then(page.reload))}</p>
      </section>
    </div>`;
}

/**
 * @param {Page} page
 * @param {string} keys
 */
async function pinnedView(page, keys) {
  const refused = await contradiction(page.trust(), page.signal);
  const fingerprints = await fingerprintsOf(keys);
  const notes = pinnedCheckpoints();
  const sizes = notes.map((note) => counted(Number(note.split("\n")[1]), "block")).join(", ");
  const remove = () => {
    unpin();
    page.reload();
  };
  const confirm = () =>
    page.dialog(
      "Remove the pin?",
      html`<p>
          This browser then forgets the key and the checkpoint, and accepts any history again. Save the checkpoint first if
          you may need it as evidence.
        </p>
        <p><button type="button" class="send" @click=${remove}>Yes, remove it</button></p>`,
    );
  const promise =
    "The console rejects this server if its history does not extend the checkpoint, or if another key signs it.";
  const state = refused
    ? notice("bad", `The server contradicts what you have pinned. ${explained(refused)}`)
    : notice("info", `The key is pinned. ${promise}`, "lock");
  return () => html`${state}
    <section class="card" aria-labelledby="pinned">
      <h2 id="pinned">Pinned in this browser</h2>
      ${facts([
        ["Fingerprint", fingerprintList(fingerprints)],
        [
          "Checkpoint",
          notes.length > 0
            ? `${sizes}. It moves on whenever the server proves that its history has only grown.`
            : "None yet: the server cannot sign at the moment.",
        ],
      ])}
      <p class="row">
        ${saveButton("Save the key", "blockdb.vkey", () => [keys])}
        ${notes.length > 0 ? saveButton("Save the checkpoint", "checkpoint.txt", () => [notes.join("\n")]) : nothing}
        <button type="button" @click=${confirm}>Remove the pin</button>
      </p>
    </section>`;
}

/** @type {import("./page.js").Open} */
export async function open(page) {
  const keys = pinnedKeys();
  const view = !isSecureContext
    ? () => notice("warn", PLAIN_HTTP)
    : keys === undefined
      ? await unpinnedView(page)
      : await pinnedView(page, keys);
  const below =
    "The database signs its history with a key. A checkpoint is a signature that covers the whole history up to a point in time.";
  return () => html`${heading("Trust", { below })}${view()}`;
}
