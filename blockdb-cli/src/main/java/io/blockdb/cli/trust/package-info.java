/**
 * Reads and writes with {@code --verified} or {@code --proved}, which check the database's proofs instead of trusting
 * its responses. The verification itself is that of the Java client, in {@code io.blockdb.client.trust}.
 *
 * <p>{@link ProvedOptions} with {@link ProvedRead}, {@link CheckedDiff} and {@link VerifiedWrite} add the options to
 * the commands. Each creates a {@link CheckedDatabase}, which selects the trusted keys and prints the verdict. Proofs
 * come from a server, or from a data directory through {@link DirectoryProofs}. {@link LedgerTrustStore} keeps the
 * trusted keys and the newest checkpoint between commands, so that a later rewrite of the history is detected.
 */
@NullMarked
package io.blockdb.cli.trust;

import org.jspecify.annotations.NullMarked;
