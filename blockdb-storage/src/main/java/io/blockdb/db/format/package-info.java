/**
 * The layout of a data directory, and the file formats that no other package defines.
 *
 * <p>{@code DataDirectory} recognises and locks the directory, and resolves its paths. {@code AnchorFormat} and
 * {@code AnchorSlots} encode the file with the newest signed checkpoint. {@code BackupFormat} describes a snapshot
 * backup, {@code KnownBackups} lists such backups, and {@code MemberList} stores the addresses of a cluster.
 * {@code Break} is a recording gap, which {@code BreaksFile} holds until it is in the ledger. {@code SystemTables} has
 * the names of the system tables and the JSON encoding of their values.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.format;

import org.jspecify.annotations.NullMarked;
