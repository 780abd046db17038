/**
 * Verifies a database against the bytes on disk, on request or continuously in the background.
 *
 * <p>{@code Verifier} runs one verification. {@code LedgerAudit} reads the ledger, and has {@code BlockAudit} check the
 * blocks in parallel. It then passes them in order to {@code RootsAudit} (the Merkle tree and checkpoints),
 * {@code RulesAudit} (the validation rules) and {@code ErasureCheck} (erased values). {@code FilesAudit} checks the
 * small files.
 *
 * <p>The index is compared with the ledger by sums of keyed hashes, which need constant memory and no sorting
 * ({@code EntrySums}, {@code IndexComparison}). If they differ, {@code IndexDifferences} identifies the entries.
 * {@code FieldIndexAudit} compares secondary indexes in the same way. {@code UniqueKeyAudit} and
 * {@code UniqueIndexAudit} then use the verified indexes to check uniqueness.
 *
 * <p>{@code Scrubber} repeats the verification at a limited speed, and saves its {@code AuditState} so that it can
 * resume after a restart.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.verify;

import org.jspecify.annotations.NullMarked;
