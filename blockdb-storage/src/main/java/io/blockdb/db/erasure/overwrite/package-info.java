/**
 * The physical side of erasure. {@code ErasureQueue} tracks the erasures that are committed but not yet executed.
 * {@code ErasureExecutor} overwrites their values in the ledger, on the index maintenance thread.
 * {@code SegmentThinner} later frees the space by rewriting a segment without the zeros, and {@code CopyThinner} does
 * so while a ledger is being copied from a member or a backup.
 *
 * <p>The comment of {@code io.blockdb.db.erasure} describes the order of these steps and their crash recovery.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.erasure.overwrite;

import org.jspecify.annotations.NullMarked;
