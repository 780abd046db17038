import { createHash, randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdir, open, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { FileDigest } from "./file-digest.js";

/** @import { CheckpointStore } from "./types.js" */

/**
 * The age at which a lock file is assumed to be left by a dead process. The lock is only ever held for one small write.
 */
const ABANDONED_AFTER_MS = 30_000;

/**
 * Returns a `catch` handler that turns a file system error with the given code into `undefined`.
 *
 * @param {string} code
 * @returns {(error: NodeJS.ErrnoException) => undefined}
 */
function undefinedIf(code) {
  return (error) => {
    if (error.code !== code) {
      throw error;
    }
  };
}

/**
 * Runs `work` while holding an inter-process lock, which is taken by creating the file `lock` exclusively. The lock is
 * only a lease: two processes can hold it if one of them stalls, or if both remove the same abandoned lock.
 *
 * @template T
 * @param {string} lock
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
async function locked(lock, work) {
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

/**
 * Writes `text` to a file and fsyncs the file. Without `text`, fsyncs the directory at `path`.
 *
 * @param {string} path
 * @param {string} [text]
 */
async function sync(path, text) {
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
 * Fences the other writers of a file, by deleting their temporary files so that their renames fail.
 *
 * Each writer creates its temporary file, calls this function, compares the file's content, and renames. Of two
 * overlapping writers, at least one lists the other's temporary file. The other's rename then either fails, or precedes
 * the comparison. So no writer replaces content that it has not compared, even without a lock.
 *
 * @param {string} file
 * @param {string} own the path of the caller's temporary file
 */
async function fenceOthers(file, own) {
  for (const name of await readdir(dirname(file))) {
    if (name.startsWith(`${basename(file)}.`) && name.endsWith(".new") && name !== basename(own)) {
      await rm(join(dirname(file), name), { force: true });
    }
  }
}

/**
 * Stores each ledger's checkpoint in the file `<ledger id>.checkpoint` of a directory, which several processes may
 * share. A new checkpoint is fsynced and then renamed into place, so a crash leaves either the old or the new one.
 *
 * @implements {CheckpointStore}
 */
export class FileCheckpointStore {
  #directory;

  /** @param {string} directory */
  constructor(directory) {
    this.#directory = resolve(directory);
  }

  /**
   * @param {string} ledgerId
   * @returns {Promise<string | undefined>}
   */
  load(ledgerId) {
    return readFile(this.#file(ledgerId), "utf8").catch(undefinedIf("ENOENT"));
  }

  /**
   * @param {string} ledgerId
   * @param {string | undefined} expected
   * @param {string} next
   * @returns {Promise<boolean>}
   */
  async replace(ledgerId, expected, next) {
    const file = this.#file(ledgerId);
    await mkdir(this.#directory, { recursive: true });
    for (;;) {
      const replaced = await locked(`${file}.lock`, () => this.#tryReplace(ledgerId, expected, next));
      if (replaced !== undefined) {
        return replaced;
      }
    }
  }

  /**
   * @param {string} ledgerId
   * @param {string | undefined} expected
   * @param {string} next
   * @returns {Promise<boolean | undefined>} undefined if another writer has fenced this attempt
   */
  async #tryReplace(ledgerId, expected, next) {
    const file = this.#file(ledgerId);
    const temporary = `${file}.${randomUUID()}.new`;
    try {
      await sync(temporary, next);
      await fenceOthers(file, temporary);
      if ((await this.load(ledgerId)) !== expected) {
        return false;
      }
      const renamed = await rename(temporary, file).then(() => true, undefinedIf("ENOENT"));
      // Windows cannot fsync a directory, and does not need to.
      if (renamed && process.platform !== "win32") {
        await sync(this.#directory);
      }
      return renamed;
    } finally {
      await rm(temporary, { force: true });
    }
  }

  /**
   * @param {string} ledgerId
   * @returns {string}
   */
  #file(ledgerId) {
    return join(this.#directory, `${ledgerId}.checkpoint`);
  }
}

/**
 * Computes the `FileDigest` of a file, or of the remaining bytes of a stream, without loading the content into memory.
 *
 * @param {string | AsyncIterable<Uint8Array>} file a path, or a stream of bytes
 * @param {string} [name] the name to record. Required for a stream; defaults to a path's base name
 * @returns {Promise<FileDigest>}
 */
export async function digestOf(file, name = typeof file === "string" ? basename(file) : undefined) {
  if (name === undefined) {
    throw new TypeError("a stream has no name: pass one");
  }
  const hash = createHash("sha256");
  let size = 0;
  for await (const chunk of typeof file === "string" ? createReadStream(file) : file) {
    if (!(chunk instanceof Uint8Array)) {
      throw new TypeError(`expected a stream of bytes, found a ${typeof chunk}: set no encoding`);
    }
    hash.update(chunk);
    size += chunk.length;
  }
  return new FileDigest(hash.digest("hex"), size, name);
}
