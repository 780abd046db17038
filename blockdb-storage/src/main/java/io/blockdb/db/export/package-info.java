/**
 * Writes a proof export: a signed prefix of the ledger in one file, which can be verified offline with only a public
 * key. {@link io.blockdb.db.export.ProofExport} streams the block headers, entries and values, and then the public keys
 * and the checkpoint. It omits erased and withheld values. {@link io.blockdb.proof.ProofExportChecker} verifies the
 * file, and docs/internals/proof-export.md specifies its format.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.export;

import org.jspecify.annotations.NullMarked;
