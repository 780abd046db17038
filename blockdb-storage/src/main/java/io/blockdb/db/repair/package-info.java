/**
 * Repairs a closed database after verification has found corruption.
 *
 * <p>{@code DatabaseRepair} restores the ledger, from its own redundancy or from a backup, and discards corrupt derived
 * files so that the next open rebuilds them. {@code Quarantine} preserves the files that are replaced, with a report.
 * If blocks cannot be restored, {@code LostKeyFinder} looks up their keys in the index.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.repair;

import org.jspecify.annotations.NullMarked;
