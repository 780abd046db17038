/**
 * The commands that create proofs, and those that manage the signing keys. The package {@code io.blockdb.cli.check}
 * verifies their output.
 *
 * <p>{@link CheckpointCommand}, {@link ReceiptCommand} and {@link ProveConsistencyCommand} get their proofs through
 * {@link SigningSource}, which opens a directory for writing only if a checkpoint must be signed.
 * {@link EvidenceCommand} verifies each evidence file before saving it.
 *
 * <p>{@link KeyCommand} prints the public keys. Its subcommands print the key list, prepare and rotate keys
 * ({@link KeyChangeCommand}), and save and load private keys. Each shard has its own ledger and keys, and
 * {@link LedgerOption} selects among them.
 */
@NullMarked
package io.blockdb.cli.prove;

import org.jspecify.annotations.NullMarked;
