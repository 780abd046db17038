/**
 * Builds state proofs, which show that a revision is a key's newest, that a key is absent, or that a range or history
 * is complete. {@code TableProvers} is the entry point, with one {@code TableProver} for each proved table.
 * {@code StateAudit} recomputes all roots for the verify command.
 *
 * <h2>The problem</h2>
 *
 * <p>The ledger's Merkle tree is in write order, so it proves inclusion, but not absence. That needs an authenticated
 * index sorted by key. This package keeps one as an LSM tree of immutable Merkle search trees, merged on a fixed
 * schedule (the logarithmic method). It is built asynchronously, outside the write path.
 *
 * <h2>Steps</h2>
 *
 * <ol>
 *   <li><b>Runs.</b> {@code TableEntryReader} turns each of the table's entries into a <i>record</i>: its hash and its
 *       <i>position</i>, which sorts by key, height and sequence. {@code RunMerger} merges the records into sorted
 *       runs, whose boundaries depend only on the number of entries. {@code TableRuns} lists the runs in the file
 *       {@code RUNS} from time to time.
 *   <li><b>Root.</b> {@code TableProver} commits the hash over all runs as an entry in {@code _state}. The leader does
 *       so periodically, and any member does so for a request that needs a newer root. The ledger does not check the
 *       hash, so every member compares it with its own runs ({@code StateRootChecker}).
 *   <li><b>Confirmation.</b> The member signs a checkpoint with an extension line, which states that it has computed
 *       this root, and that the table is unchanged up to a given block count. So an idle table needs no new root. Other
 *       members cosign only after checking the same statement ({@code TableProvers#cosign}).
 *   <li><b>Page.</b> {@code PageProver} searches each run, and returns the Merkle paths, the matching entries and the
 *       root's receipt.
 *   <li><b>Tail.</b> Roots stay in the ledger, and so are rate-limited. Between roots, {@code TailProver} answers a get
 *       with a page from the last root, a signed count of the table's later entries, and their receipts. A range or a
 *       history waits for the next root instead, and so does a get whose tail exceeds the size limits.
 * </ol>
 *
 * <h2>After a crash</h2>
 *
 * <p>Runs are derived data. A run file is synced before {@code RUNS} lists it, and that file is replaced atomically.
 * After a crash in step 1, the next open deletes unlisted files and rescans the ledger from the saved point. It
 * rebuilds from block 0 if the list is missing or corrupt, or does not match the ledger. A corrupt run is rebuilt when
 * a merge or a proof detects it. A root is an ordinary atomic write: if a crash in step 2 loses it, a new one is
 * written when needed. Confirmations, pages and tails are not stored. After a restart, a root must match this member's
 * runs again before it is confirmed.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A root depends only on the table's entries, not on how they were batched into merges
 *       ({@code RunMergerTest#theRootDependsOnlyOnTheEntries}). Runs contain no values, so erasure changes no root.
 *   <li>A run that is kept or served has been read back and rehashed, and its checksum equals the sum of its inputs
 *       ({@code RunMerger#writeAndCheck}).
 *   <li>A member confirms only a root that it has computed itself
 *       ({@code ProvedTablesTest#aMemberConfirmsOnlyWhatItHasComputed},
 *       {@code ProvedTablesTest#aFalseRootIsNeverConfirmedAndVerifyNamesIt}).
 *   <li>Every page is verified against the confirmed root before it is returned ({@code PageProver#prove},
 *       {@code ForgedRunTest}).
 *   <li>A table that has not changed gets no further root ({@code ProvedTablesTest#requestingProofsAddsNoBlocks}).
 *   <li>A tail starts where its confirmation ends, and its count is signed with the same key
 *       ({@code TailProver#extend}, {@code TailTest#aRetiredKeySignsNoPartOfTheAnswer}).
 *   <li>A crash or a full disk during a merge affects only state proofs ({@code ProvedCrashTest}).
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * <p>One background task extends the runs of all tables in a shared scan, and each merge of more than
 * {@code RunMerger#LARGE} entries starts before it is due, in its own thread. Requests may also extend the runs, under
 * the same per-table lock. Confirmations are signed after that lock is released, so a slow signer does not stall the
 * background task. Pages are read from reference-counted runs without that lock. Writers get backpressure if the task
 * or a merge falls seconds behind ({@code MergeProgress}).
 *
 * <p>See docs/internals/LEDGER.md for the schedule and the proof format, and docs/internals/decisions/signing.md for
 * rejected alternatives.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.stateproofs;

import org.jspecify.annotations.NullMarked;
