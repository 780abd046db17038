/**
 * The {@code check} command and its variants for each kind of file, which verify a proof offline using only public
 * keys.
 *
 * <p>{@link CheckCommand} opens the file as a {@link ProofInput}, detects its {@link ProofKind}, and delegates to a
 * command such as {@link CheckReceiptCommand} or {@link CheckEvidenceCommand}. The cryptography is in
 * {@code io.blockdb.proof} and {@code io.blockdb.evidence}; this package parses options and reports what is and is not
 * proved. {@link TrustedKeys} parses the public keys, {@link RetiredKeys} handles signatures by retired ones, and
 * {@link KeptCheckpoint} compares a file with a checkpoint that the user saved.
 *
 * <p>An invalid proof exits with code 1. An unreadable file exits with code 3, because it neither proves nor disproves
 * anything.
 */
@NullMarked
package io.blockdb.cli.check;

import org.jspecify.annotations.NullMarked;
