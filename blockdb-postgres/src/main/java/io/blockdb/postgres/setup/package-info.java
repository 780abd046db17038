/**
 * Prepares PostgreSQL and BlockDB for streaming, and decides which tables are captured.
 *
 * <p>{@code FollowSetup} runs before each replication stream. It checks that the slot can resume at the stored
 * position, records gaps, finds the tables again after a restore, and creates the slot. If it fails at the first start,
 * {@code Prerequisites} lists everything else that an administrator must do.
 *
 * <p>{@code TableAdmission} adds tables to the publication, at startup and while streaming, and {@code SchemaTables}
 * decides which new tables are safe to add automatically. {@code TriggerMaintenance} keeps the author trigger
 * installed. {@code SourceSnapshot} creates slots, and exports the snapshot for the consistency check.
 */
@NullMarked
package io.blockdb.postgres.setup;

import org.jspecify.annotations.NullMarked;
