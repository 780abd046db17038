// Opens the evidence files of VerdictModelTest in a browser, and prints the verdict that each shows.

import { readFileSync } from "node:fs";
import { chromium } from "playwright-core";

const input = JSON.parse(readFileSync(0, "utf8"));
const browser = await chromium.launch({ executablePath: input.browser, args: ["--host-resolver-rules=MAP * ~NOTFOUND"] });
const page = await browser.newPage();
const shown = [];
for (const file of input.files) {
  await page.goto(file);
  const verdict = page.locator(".outcome:has(.claims)");
  const tick = await verdict.evaluate((section) => section.classList.contains("valid"));
  const texts = await verdict.locator("h2, dt, dd").allInnerTexts();
  shown.push(`${tick ? "✓ " : ""}${texts.join(" ")}`.replace(/\s+/g, " "));
}
await browser.close();
console.log(JSON.stringify(shown));
