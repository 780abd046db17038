package io.blockdb.db;

/**
 * How to make a backup.
 *
 * @param withKeys whether to copy the private keys. Anyone who has such a backup can sign for the ledger
 * @param link whether files that never change may be hard links. Index files then are, because they can be rebuilt.
 *     Ledger segments are linked only if the disk is short of room, which {@link BackupReport#warning} reports
 * @param keptFree free bytes that do not count as room for that choice, because the program stops writing without them
 */
public record BackupOptions(boolean withKeys, boolean link, long keptFree) {
    /** No private keys; hard links are allowed. */
    public static final BackupOptions DEFAULT = new BackupOptions(false, true);

    /** Options for a program that writes until the disk is down to the database's reserve. */
    public BackupOptions(boolean withKeys, boolean link) {
        this(withKeys, link, 0);
    }
}
