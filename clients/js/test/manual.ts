import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { fork, run, single } from "./servers.js";
import { Front } from "./support.js";

/** Runs the js blocks of a page as one program, with the public key in `keyFile`, and returns what it prints. */
async function runBlocks(page: string, keyFile: string): Promise<string> {
  const { url, keys } = await single;
  const text = await readFile(`${process.env.BLOCKDB_SOURCES}/${page}`, "utf8");
  const program = [...text.matchAll(/^```js\n(.*?)^```$/gms)].map((block) => block[1]).join("\n");
  await mkdir("target", { recursive: true });
  await writeFile(keyFile, keys);
  await writeFile("example.mjs", program.replaceAll("http://localhost:8080", url));
  return (await run(process.execPath, ["example.mjs"])).stdout;
}

describe("the manual", { timeout: 120_000 }, () => {
  test("the examples of the client's README run", async () => {
    assert.match(
      await runBlocks("clients/js/README.md", "target/served.vkey"),
      /^paid 120 EUR \{"version":1.*\nbob\n.*'100'.*\n75\nada .*\n1 false \[.*\ntrue\n2026-03\/001 120\ntrue\n5 live\n$/s,
    );
  });

  test("the examples of the tutorial run", async () => {
    await runBlocks("docs/tutorial.md", "served.vkey");
  });

  test("a page of another origin writes and reads verified in Chromium", async (t) => {
    const { url, keys, token } = await fork;
    const page = `<!doctype html><script type="module">
      const result = import("/node_modules/blockdb/clients/js/target/index.js").then(async ({ BlockDb }) => {
        const db = new BlockDb("${url}", ${JSON.stringify({ keys, token, retryFor: 0 })});
        const changes = await db.watch({ key: ".." });
        await db.put("..", "from a browser", { ifAbsent: true });
        const entries = [await db.get(".."), (await changes.next()).value];
        return entries.map((entry) => entry.text() + ", signers: " + entry.proof.signers).join("; ");
      });
      fetch("/result", { method: "POST", body: await result.catch(String) });
    </script>`;
    const front = await Front.start(t);
    const flags = "--headless --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run --no-proxy-server";
    const offline = ["--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"];
    const browser = spawn("chromium", [...flags.split(" "), ...offline, "--user-data-dir=browser", front.url], {
      stdio: "ignore",
    });
    t.after(() => browser.kill() && once(browser, "exit"));
    const result = await new Promise((resolve, reject) => {
      browser.on("error", reject).on("exit", (code) => reject(new Error(`Chromium has ended with ${code}`)));
      front.answer = async ({ path, body }) => {
        if (path === "/result") {
          resolve(body);
        }
        return path.endsWith(".js")
          ? { status: 200, body: await readFile(`.${path}`, "utf8"), headers: { "Content-Type": "text/javascript" } }
          : { status: 200, body: page, headers: { "Content-Type": "text/html" } };
      };
    });
    assert.equal(result, "from a browser, signers: 1; from a browser, signers: 1");
  });
});
