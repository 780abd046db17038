import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { BlockDb } from "./client.js";

const START_MS = 120_000;

/**
 * Starts a server with an empty database for one test, and stops it when the test ends. `blockdb-server` is taken from
 * BLOCKDB_HOME, or else from the PATH.
 *
 * @param {{ after(hook: () => Promise<void>): void }} test the test context from Node's test runner
 * @returns {Promise<{ db: BlockDb; url: string }>}
 */
export async function startServer(test) {
  const home = process.env.BLOCKDB_HOME;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^BLOCKDB_(?!JAVA_|CDS)/.test(name)));
  let stop = async () => {};
  test.after(() => stop());
  const cwd = await mkdtemp(join(tmpdir(), "blockdb"));
  const program = home ? resolve(home, "bin/blockdb-server") : "blockdb-server";
  const server = spawn(program, ["--port=0", "--stop-at-eof"], { cwd, env });
  const ended = new Promise((done) => server.on("close", done));
  const kill = () => server.kill("SIGKILL");
  process.once("exit", kill);
  stop = async () => {
    process.off("exit", kill);
    kill();
    await ended;
    await rm(cwd, { recursive: true, force: true });
  };
  const startTimer = setTimeout(kill, START_MS);
  let output = "";
  /** @type {string} */
  const url = await new Promise((found, failed) => {
    /** @param {unknown} text */
    const onOutput = (text) => {
      output = (output + text).slice(-10_000);
      const address = /listening on (127\.0\.0\.1:[0-9]+)\n/.exec(output)?.[1];
      if (address) {
        found(`http://${address}`);
      }
    };
    server.on("error", onOutput).stdout.on("data", onOutput);
    server.stderr.on("data", onOutput);
    ended.then(() => failed(new Error(`blockdb-server, from BLOCKDB_HOME or else the PATH, did not start: ${output}`)));
  }).finally(() => clearTimeout(startTimer));
  return { db: new BlockDb(url), url };
}
