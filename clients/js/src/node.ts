import { mkdir, open, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { CheckpointStore } from "./trust.js";

/** A lock is held for one small write. An older one was left by a process that has died. */
const ABANDONED_AFTER_MS = 30_000;

function undefinedIf(code: string): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (error.code !== code) {
      throw error;
    }
  };
}

/** Runs a function while no other one, in any process, holds the same lock file. */
async function locked<T>(lock: string, work: () => Promise<T>): Promise<T> {
  while (!(await writeFile(lock, "", { flag: "wx" }).then(() => true, undefinedIf("EEXIST")))) {
    const held = await stat(lock).catch(undefinedIf("ENOENT"));
    if (held && Math.abs(Date.now() - held.mtimeMs) > ABANDONED_AFTER_MS) {
      await rm(lock, { force: true });
    } else {
      await setTimeout(5);
    }
  }
  try {
    return await work();
  } finally {
    await rm(lock, { force: true });
  }
}

/** Syncs a file after writing a text to it, or a directory. */
async function sync(path: string, text?: string): Promise<void> {
  const file = await open(path, text === undefined ? "r" : "w");
  try {
    if (text !== undefined) {
      await file.writeFile(text);
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Keeps the checkpoint of each ledger in the file `<ledger id>.checkpoint` of a directory, which several processes may share.
 * A new checkpoint is synced and then renamed, so a crash leaves the old one or the new one.
 */
export class FileCheckpointStore implements CheckpointStore {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = resolve(directory);
  }

  load(ledgerId: string): Promise<string | undefined> {
    return readFile(this.#file(ledgerId), "utf8").catch(undefinedIf("ENOENT"));
  }

  async replace(ledgerId: string, expected: string | undefined, next: string): Promise<boolean> {
    const file = this.#file(ledgerId);
    await mkdir(this.#directory, { recursive: true });
    return locked(`${file}.lock`, async () => {
      if ((await this.load(ledgerId)) !== expected) {
        return false;
      }
      await sync(`${file}.new`, next);
      await rename(`${file}.new`, file);
      // Windows has no way to sync a directory, and needs none.
      if (process.platform !== "win32") {
        await sync(this.#directory);
      }
      return true;
    });
  }

  #file(ledgerId: string): string {
    return join(this.#directory, `${ledgerId}.checkpoint`);
  }
}
