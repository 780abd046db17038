import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { BlockDb } from "./client.js";

const START_MS = 120_000;

/**
 * Starts an empty server for a test: `blockdb-server` from BLOCKDB_HOME, or else from the PATH. It ends with the test.
 *
 * @param {{ after(hook: () => Promise<void>): void }} test the context that Node's test runner gives to a test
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
  const late = setTimeout(kill, START_MS);
  let said = "";
  /** @type {string} */
  const url = await new Promise((found, failed) => {
    /** @param {unknown} text */
    const hear = (text) => {
      said = (said + text).slice(-10_000);
      const address = /listening on (127\.0\.0\.1:[0-9]+)\n/.exec(said)?.[1];
      if (address) {
        found(`http://${address}`);
      }
    };
    server.on("error", hear).stdout.on("data", hear);
    server.stderr.on("data", hear);
    ended.then(() => failed(new Error(`blockdb-server, from BLOCKDB_HOME or else the PATH, did not start: ${said}`)));
  }).finally(() => clearTimeout(late));
  return { db: new BlockDb(url), url };
}
