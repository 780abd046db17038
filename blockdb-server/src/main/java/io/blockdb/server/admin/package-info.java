/**
 * The administrative services that all client interfaces share. {@code LedgerServices} creates them, once per server.
 *
 * <p>{@code ReportService} verifies ledgers, and collects statistics, erasures and indexes. It calls one replica of
 * each shard through {@code Reporter}, and {@code IntegrityTracker} remembers the verification results.
 * {@code MaintenanceService} erases values, rotates keys and writes snapshot backups. {@code MembershipService} reports
 * on and changes the cluster's members, and {@code ActivityService} lists recent writes. {@code LedgerRequestForwarder}
 * carries HTTP requests to a member that has the required shard.
 *
 * <p>Operations that are given a caller check that caller's permissions. Status reports take no caller, so the
 * interface that serves them must restrict access.
 */
@NullMarked
package io.blockdb.server.admin;

import org.jspecify.annotations.NullMarked;
