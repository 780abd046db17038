// The real servers that the tests of the console share. They have the books of `blockdb-cli demo`, and end with this process.

import { execFile, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { cp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { BlockDb } from "../src/index.js";
import { reservePort } from "../test/ports.js";

/** @typedef {{url: string, token: string, admin: BlockDb}} Server `token` is that of the admin */

export const bin = `${process.env.BLOCKDB_HOME ?? "target/blockdb"}/bin`;
export const env = { BLOCKDB_JAVA_OPTS: "-XX:TieredStopAtLevel=1 -Xmx400m", BLOCKDB_CDS: "off", ...process.env };

export const work = mkdtempSync(`${tmpdir()}/blockdb-console-`);

/** @type {import("node:child_process").ChildProcess[]} */
const started = [];

process.once("exit", () => {
  for (const server of started) {
    server.kill("SIGKILL");
  }
  rmSync(work, { recursive: true, force: true, maxRetries: 10 });
});
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => process.exit(1));
}

/**
 * @param {string[]} words
 * @param {string} [token]
 */
export async function cli(words, token) {
  const options = { env: { ...env, ...(token && { BLOCKDB_TOKEN: token }) } };
  return (await promisify(execFile)(`${bin}/blockdb-cli`, words, options)).stdout.trim();
}

/** The directory "start" has only an admin. All servers begin with a copy, so they have the same key. */
const adminToken = (async () => {
  await cli(["-d", `${work}/start`, "auth", "add-principal", "root", "--role", "admin"]);
  return cli(["-d", `${work}/start`, "auth", "token", "create", "root"]);
})();

/**
 * Starts a server. It keeps this process alive only until it listens.
 *
 * @param {string} name
 * @param {string[]} flags
 * @returns {Promise<Server>}
 */
export async function serve(name, flags) {
  const token = await adminToken;
  await cp(`${work}/start`, `${work}/${name}`, { recursive: true });
  const server = spawn(`${bin}/blockdb-server`, ["--data-dir", `${work}/${name}`, ...flags], {
    env: { ...env, BLOCKDB_AUTH_ENABLED: "true", BLOCKDB_AUTH_PASSWORD_ROUNDS: "100000" },
  });
  started.push(server);
  const outputs = /** @type {import("node:net").Socket[]} */ ([server.stdout, server.stderr]);
  let said = "";
  const url = await new Promise((resolve, reject) => {
    server.on("error", reject).on("close", () => reject(new Error(`the server ${name} has ended: ${said}`)));
    for (const output of outputs) {
      output.on("data", (text) => {
        said += text;
        const address = /BlockDB server listening on (\S+)\s/.exec(said)?.[1];
        if (address) {
          resolve(`http://${address}`);
        }
      });
    }
  });
  for (const handle of [server, ...outputs]) {
    handle.unref();
  }
  const admin = new BlockDb(url, { token });
  await admin.tables();
  return { url, token, admin };
}

/** @param {Server} server */
async function withBooks(server) {
  /** @type {{password: string}} */
  const { password } = JSON.parse(await cli(["--url", server.url, "demo", "--output", "json"], server.token));
  return { ...server, password };
}

export const single = serve("single", ["--port", "0"]).then(withBooks);

/** A cluster of one member with three shards. */
export const sharded = Promise.all([reservePort(), reservePort()])
  .then(([http, raft]) => serve("sharded", `--port ${http} --raft-port ${raft} --shards 3 --cluster-id a`.split(" ")))
  .then(withBooks);

/** It has the ledger id and the private key of `single`, and another history. */
export const rewritten = serve("rewritten", ["--port", "0"]);

/** @type {Promise<Server> | undefined} */
let runningDemo;

/** The server of `blockdb-cli demo`, with the login of the auditor. Only this server has the invented times. */
export const demo = () => (runningDemo ??= startDemo());

async function startDemo() {
  const program = spawn(`${bin}/blockdb-cli`, ["demo", "--port", "0", "--output", "json"], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  // SIGKILL would leave its server running.
  process.once("exit", () => program.kill());
  for await (const line of createInterface(program.stdout)) {
    const { url, password } = JSON.parse(line);
    /** @type {{token: string}} */
    const { token } = await new BlockDb(url).request("auth/login", {
      body: { username: "auditor", password },
      timeout: 60_000,
    });
    program.unref();
    /** @type {import("node:net").Socket} */ (program.stdout).unref();
    return { url, token, admin: new BlockDb(url, { token }) };
  }
  throw new Error("the demo has ended before it was ready");
}

/**
 * Adds a principal, and returns a token of it.
 *
 * @param {Server} server
 * @param {{name: string, role?: string, table?: string}} body
 */
export async function tokenOfNew({ admin }, body) {
  /** @type {{principal: {id: string}}} */
  const { principal } = await admin.request("auth/principals", { body });
  /** @type {{token: string}} */
  const { token } = await admin.request("auth/tokens", { body: { principal: principal.id } });
  return token;
}
