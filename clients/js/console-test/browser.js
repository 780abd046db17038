// A real browser, and what the tests do with it.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { after } from "node:test";
import axe from "axe-core";
import { chromium } from "playwright-core";
import { work } from "./servers.js";

/** @typedef {import("playwright-core").Page} Page */

const executablePath = String(process.env.PATH)
  .split(":")
  .map((directory) => `${directory}/chromium`)
  .find(existsSync);
assert.ok(executablePath, "these tests need the program chromium in PATH");

/** A name of this machine that the browser does not take for a secure origin. */
export const PLAIN_HOST = "books.test";

const browser = chromium.launch({
  executablePath,
  args: [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    `--host-resolver-rules=MAP ${PLAIN_HOST} 127.0.0.1`,
  ],
  chromiumSandbox: process.getuid?.() !== 0,
});
after(async () => (await browser).close());

/**
 * A tab in a new profile. The test fails if a script throws, or if the page breaks its policy or calls another host.
 *
 * @param {import("node:test").TestContext} test
 * @param {import("./servers.js").Server} server
 * @param {string} [token] counts as a login
 * @param {{pinned?: boolean, timezoneId?: string}} [options] whether the server's keys are pinned, and the browser's zone
 */
export async function tab(test, { url, admin }, token, { pinned = true, timezoneId = "Europe/Berlin" } = {}) {
  const login = { name: "blockdb login /", value: JSON.stringify({ token, name: "somebody", expiresAt: 0 }) };
  /** @type {{checkpoints: {vkeys: string[]}[]}} */
  const { checkpoints } = await admin.request("ledger/checkpoints");
  const keys = { name: "blockdb trust / keys", value: checkpoints.flatMap(({ vkeys }) => vkeys).join("\n") };
  const origins = [{ origin: url, localStorage: [...(token ? [login] : []), ...(pinned ? [keys] : [])] }];
  const context = await (await browser).newContext({
    baseURL: url,
    timezoneId,
    storageState: { cookies: [], origins },
  });
  context.setDefaultTimeout(60_000);
  /** @type {string[]} */
  const complaints = [];
  context.on("weberror", (thrown) => complaints.push(String(thrown.error().stack)));
  context.on("console", (said) => /Content.Security.Policy/i.test(said.text()) && complaints.push(said.text()));
  context.on(
    "request",
    (sent) => /^http(?!:\/\/(127\.0\.0\.1|books\.test):)/.test(sent.url()) && complaints.push(sent.url()),
  );
  test.after(async () => {
    await context.unrouteAll({ behavior: "ignoreErrors" });
    await context.close();
    assert.deepEqual(complaints, []);
  });
  return context.newPage();
}

/**
 * Waits until the page has followed its address, and has ended all its checks.
 *
 * @param {Page} page
 */
export async function settled(page) {
  const waiting = "[aria-busy=true], [aria-disabled=true], [data-state=checking]";
  await page.waitForFunction(
    (busy) => document.querySelector("main")?.dataset.address === location.hash && !document.querySelector(busy),
    waiting,
  );
}

/**
 * @param {Page} page
 * @param {string} address such as "table?table=payments"
 */
export async function visit(page, address) {
  if (page.url().endsWith(`/console#/${address}`)) {
    await page.reload();
  } else {
    await page.goto(`/console#/${address}`);
  }
  await settled(page);
}

/**
 * Fills in the login, which must have the focus.
 *
 * @param {Page} page
 * @param {string} name
 * @param {string} password
 */
export async function logIn({ keyboard }, name, password) {
  await keyboard.insertText(name);
  await keyboard.press("Tab");
  await keyboard.insertText(password);
  await keyboard.press("Enter");
}

/**
 * Uses a button or a link by keyboard.
 *
 * @param {Page} page
 * @param {string} name
 */
export async function press(page, name) {
  const [button, link] = /** @type {const} */ (["button", "link"]).map((role) =>
    page.getByRole(role, { name, exact: true }),
  );
  await button.or(link).last().press("Enter");
  await settled(page);
}

/**
 * The states of the marks with words, from top to bottom.
 *
 * @param {Page} page
 * @param {string} [which]
 */
export function marks(page, which = "main .mark:not(.alone)") {
  return page.locator(which).evaluateAll((all) => all.map((mark) => mark.dataset.state).join(" "));
}

/** @param {Page} page */
export const textOf = async (page) => (await page.locator("main").innerText()).replace(/\s+/g, " ");

/** @param {Page} page */
export const keysOf = (page) => page.locator(".records tbody th a").allInnerTexts();

/** @param {Page} page */
export const changedKeys = (page) => page.locator(".changes h3").allInnerTexts();

/** @param {Page} page */
export const dialogOf = async (page) => (await page.locator("dialog").innerText()).replace(/\s+/g, " ");

/**
 * Presses a button that saves a file, and returns its path.
 *
 * @param {Page} page
 * @param {string} name
 */
export async function saved(page, name) {
  const download = page.waitForEvent("download");
  await press(page, name);
  assert.deepEqual(await page.locator(".toast").allInnerTexts(), []);
  return kept(await download);
}

const VERDICT_IN_DIALOG = "dialog :is(strong, dt, dd p)";
const VERDICT_IN_REPORT = ".outcome :is(h2, dt, dd)";

/** @type {Map<string, string[]>} The verdict that the console has shown for each saved file. On plain HTTP it shows none. */
const announcements = new Map();

/**
 * Saves an evidence file with its proof of completeness, and returns its path.
 *
 * @param {Page} page
 */
export async function savedEvidence(page) {
  await press(page, "Save evidence");
  if (await page.getByRole("button", { name: "Make the file" }).isVisible()) {
    await press(page, "Make the file");
  }
  assert.deepEqual(await page.locator(".toast").allInnerTexts(), []);
  const announced = await page.locator(VERDICT_IN_DIALOG).allInnerTexts();
  // Only some proofs show another key.
  const path = await saved(
    page,
    await page.getByRole("button", { name: /^Save (with the proof|the file)$/ }).innerText(),
  );
  announcements.set(path, announced);
  return path;
}

/** @param {import("playwright-core").Download} download */
async function kept(download) {
  const path = `${work}/${crypto.randomUUID()}-${download.suggestedFilename()}`;
  await download.saveAs(path);
  return path;
}

/**
 * @param {Page} page
 * @param {string} name
 */
export async function mustBeAccessible(page, name) {
  if (!(await page.evaluate("'axe' in window"))) {
    await page.evaluate(axe.source);
  }
  for (const [colorScheme, width] of /** @type {const} */ ([
    ["light", 1280],
    ["dark", 375],
  ])) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    /** @type {import("axe-core").AxeResults} */
    const { violations } = await page.evaluate("axe.run({ resultTypes: ['violations'], preload: false })");
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    assert.deepEqual(
      serious.map(({ id, nodes }) => `${id}: ${nodes[0].html}`),
      [],
      `${name}, ${colorScheme}`,
    );
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), width, `the width of ${name}`);
  }
  await page.setViewportSize({ width: 1280, height: 800 });
}

/**
 * Opens an evidence file without any network, and returns the look of its verdict. It must be the one that the console has shown.
 *
 * @param {Page} page
 * @param {string} path
 */
export async function verdictOf(page, path) {
  await page.context().setOffline(true);
  await page.goto(`file://${path}`);
  const look = await page.locator(".outcome").first().getAttribute("class");
  if (announcements.get(path)?.length) {
    assert.deepEqual(await page.locator(VERDICT_IN_REPORT).allInnerTexts(), announcements.get(path));
  }
  return look;
}
