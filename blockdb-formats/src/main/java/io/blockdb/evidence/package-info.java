/**
 * Writes and checks evidence files, for the server and the command line. An evidence file is one HTML page with record
 * histories or a query result and their proofs, which an auditor checks offline. It has one <i>part</i> for each
 * shard's ledger, except that a single key's history needs only the part of that key's shard. Package
 * {@code client.trust} applies the same trust model to live reads and writes. See docs/internals/proof-files.md and
 * docs/internals/evidence-questions.md for the format, and docs/internals/decisions/verdict.md for rejected
 * alternatives. This package is not API.
 *
 * <h2>What is proved, signed and assumed</h2>
 *
 * <ul>
 *   <li><b>Proved</b> by hashes under a signed checkpoint: each entry is in the ledger (an inclusion proof), and one
 *       checkpoint extends another (a consistency proof). State proofs show a key's newest entry. A table's cumulative
 *       entry counts at both ends of a period, from its <i>totals</i> or from the entries with its Merkle roots, show
 *       that no write is missing. Roots and totals are ledger entries: a signer can write false ones, but the verify
 *       command recomputes them.
 *   <li><b>Only signed</b>: the count of a period's writes, which each signer computes itself
 *       ({@code db.state.EntryCounter}), and the confirmation that a table is unchanged since its root. Only the
 *       <i>seal</i>, one member's signature over a part, vouches for the filtering, the author names, the creation
 *       time, the recording gaps, and that no erasure is omitted. {@code EvidenceAudit} compares a file with the
 *       database to recheck them.
 *   <li><b>Assumed</b>: the reader has the right public keys, SHA-256 and Ed25519 are secure, and the server's clock is
 *       correct. Whoever holds the signing key can sign a fork, which is detected only by comparison with a checkpoint
 *       or ledger that somebody else has kept. A client trusts its first validly signed checkpoint without comparison.
 * </ul>
 *
 * <h2>Steps, and a crash in each</h2>
 *
 * <ol>
 *   <li>{@code AnswerWriter}, or {@code EvidenceWriter} for whole histories, may append table roots and totals to the
 *       ledger. These are ordinary atomic commits. After a crash they remain valid, and a retry can reuse them. An
 *       unfinished count is kept only in memory, and starts again.
 *   <li>The writer selects the records ({@code AnswerSelector} for a query), and adds their receipts, their state
 *       proofs and the seal. The parts and the {@code EvidencePage} around them exist only in memory, so after a crash
 *       the user repeats the request.
 *   <li>{@code cli.prove.EvidenceCommand} checks the file against the keys listed in it, and saves it through
 *       {@code io.AtomicOutputFile}: write a temporary file, fsync, rename, and fsync the directory where that is
 *       possible. A crash leaves the previous file or the whole new one, and possibly a stray {@code *.part} file. A
 *       copy that is truncated within its data is rejected ({@code EvidencePage#open}).
 *   <li>{@code EvidenceChecker} rejects a forged or inconsistent file. For a valid one, {@code Verdict} alone rates the
 *       four {@code Claim}s (docs/internals/verdict.md). Neither writes anything.
 * </ol>
 *
 * <h2>A client's trusted state, and a crash while saving it</h2>
 *
 * <p>{@code client.TrustedLedger} stores a newer checkpoint by compare-and-set, before the result is returned.
 * {@code client.FileCheckpointStore} does that under a file lock, with one file for each shard: write a temporary file,
 * fsync, rename, and fsync the directory (except on Windows). A crash leaves the old checkpoint or the new one, and a
 * corrupt file is an error, never a first use ({@code client.CheckpointStoreTest}). The Java client's default store,
 * and the heights of a client's own writes, are in memory and lost in a crash. Without configured keys, the command
 * line trusts the server's on first use. It saves them atomically and durably after a successful check
 * ({@code cli.trust.LedgerTrustStore}). If a crash comes first, its next run adopts the server's keys anew.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A claim is open until a reason establishes it, and then has the rating of its weakest reason. Complete is
 *       proved only if every part is, and Recorded is never more than signed ({@code VerdictTest}).
 *   <li>In format version 4, a part's checkpoint is obtained after its roots and totals are written, so it covers every
 *       block on which the part relies ({@code AnswerWriter#write}, {@code EvidenceWriter#write}).
 *   <li>The seal is a part's last line and covers all its other lines, so any change to them is detected
 *       ({@code EvidenceWriter#end}, {@code EvidenceTest}).
 *   <li>No record outside the result is added for a proof, although state proofs disclose neighbouring keys
 *       ({@code AnswerWriter#select}, {@code cli.prove.EvidenceDisclosureTest}).
 *   <li>A count or sum says so if it may include changes that the filters do not match ({@code AnswerSummary},
 *       {@code AnswerModelTest}).
 *   <li>A trusted checkpoint is replaced only by one that provably extends it ({@code client.TrustedLedgerTest}).
 * </ul>
 *
 * <p>{@code system.verdict.VerdictModelTest} checks verdicts against a model, also for old copies and forged files.
 * This package starts no threads: each writer or checker runs on its caller's thread, and a server writes one part at a
 * time ({@code server.proofs.EvidenceFiles}).
 */
@NullMarked
package io.blockdb.evidence;

import org.jspecify.annotations.NullMarked;
