package io.blockdb.db;

/**
 * The options of a snapshot backup, for {@link BlockDb#backup}.
 *
 * @param withKeys whether to copy the private signing keys. Anyone who obtains such a backup can sign for the ledger
 * @param link whether immutable files may be hard-linked instead of copied. Index files are then linked, because they
 *     can be rebuilt. Ledger segments are linked only if the disk has too little free space for copies, which
 *     {@link BackupReport#warning} reports
 * @param keptFree the number of free bytes that the application needs in order to keep writing. They do not count as
 *     available when the backup chooses between copying and linking segments
 */
public record BackupOptions(boolean withKeys, boolean link, long keptFree) {
    /** The default options: private keys are not copied, and hard links are allowed. */
    public static final BackupOptions DEFAULT = new BackupOptions(false, true);

    /**
     * Creates options with a {@code keptFree} of 0, for an application that needs no free space beyond the database's
     * own reserve.
     */
    public BackupOptions(boolean withKeys, boolean link) {
        this(withKeys, link, 0);
    }
}
