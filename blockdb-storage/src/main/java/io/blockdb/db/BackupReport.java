package io.blockdb.db;

import io.blockdb.base.LedgerId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The result of creating or updating a snapshot backup.
 *
 * @param ledgerId the id of the ledger
 * @param blocks the number of blocks in the backup
 * @param entries the number of entries in the backup
 * @param checkpointSize the number of blocks that the backup's checkpoint covers; 0 if it has no checkpoint
 * @param notSigned why no newer checkpoint could be signed; empty if one was signed
 * @param filesKept the number of files that an earlier run had already written
 * @param filesLinked the number of files that are hard links to the database's files
 * @param filesCopied the number of files that were copied
 * @param bytesCopied the number of bytes that were copied
 * @param erasedKept the number of erased values that the backup still contains, because they were erased after this run
 *     or the previous one had copied them
 * @param withKeys whether the backup contains private keys
 * @param recorded whether the backup was added to the database's list of known backups; false if the database is open
 *     read-only
 * @param shards the report of each shard; empty for a database without shards
 * @param segmentsShared the number of ledger segments that are hard links to files of the database or of another
 *     backup, because disk space was short. Corruption of such a file affects both
 */
public record BackupReport(
        LedgerId ledgerId,
        long blocks,
        long entries,
        long checkpointSize,
        String notSigned,
        int filesKept,
        int filesLinked,
        int filesCopied,
        long bytesCopied,
        long erasedKept,
        boolean withKeys,
        boolean recorded,
        List<BackupReport> shards,
        int segmentsShared) {
    /** Creates a report with an unmodifiable copy of {@code shards}. */
    public BackupReport {
        shards = List.copyOf(shards);
    }

    /** Creates the report of a backup that has no hard-linked ledger segments. */
    public BackupReport(
            LedgerId ledgerId,
            long blocks,
            long entries,
            long checkpointSize,
            String notSigned,
            int filesKept,
            int filesLinked,
            int filesCopied,
            long bytesCopied,
            long erasedKept,
            boolean withKeys,
            boolean recorded,
            List<BackupReport> shards) {
        this(
                ledgerId,
                blocks,
                entries,
                checkpointSize,
                notSigned,
                filesKept,
                filesLinked,
                filesCopied,
                bytesCopied,
                erasedKept,
                withKeys,
                recorded,
                shards,
                0);
    }

    /** Creates the report for a single ledger, with no hard-linked ledger segments. */
    public BackupReport(
            LedgerId ledgerId,
            long blocks,
            long entries,
            long checkpointSize,
            String notSigned,
            int filesKept,
            int filesLinked,
            int filesCopied,
            long bytesCopied,
            long erasedKept,
            boolean withKeys,
            boolean recorded) {
        this(
                ledgerId,
                blocks,
                entries,
                checkpointSize,
                notSigned,
                filesKept,
                filesLinked,
                filesCopied,
                bytesCopied,
                erasedKept,
                withKeys,
                recorded,
                List.of());
    }

    /**
     * Combines the reports of all shards, given in shard order. The result has the sums of their counts, and the ledger
     * id of shard 0.
     */
    public static BackupReport ofShards(List<BackupReport> shards) {
        return new BackupReport(
                shards.get(0).ledgerId,
                shards.stream().mapToLong(BackupReport::blocks).sum(),
                shards.stream().mapToLong(BackupReport::entries).sum(),
                shards.stream().mapToLong(BackupReport::checkpointSize).sum(),
                IntStream.range(0, shards.size())
                        .filter(shard -> !shards.get(shard).notSigned.isEmpty())
                        .mapToObj(shard -> "shard " + shard + ": " + shards.get(shard).notSigned)
                        .collect(Collectors.joining("; ")),
                shards.stream().mapToInt(BackupReport::filesKept).sum(),
                shards.stream().mapToInt(BackupReport::filesLinked).sum(),
                shards.stream().mapToInt(BackupReport::filesCopied).sum(),
                shards.stream().mapToLong(BackupReport::bytesCopied).sum(),
                shards.stream().mapToLong(BackupReport::erasedKept).sum(),
                shards.stream().anyMatch(BackupReport::withKeys),
                shards.stream().allMatch(BackupReport::recorded),
                shards,
                shards.stream().mapToInt(BackupReport::segmentsShared).sum());
    }

    /**
     * Returns the cross-shard snapshot (cut) that the backup contains: the height of each shard's last block, such as
     * {@code 12.40.7}. Returns an empty string for a database without shards.
     */
    public String cut() {
        return shards.stream().map(shard -> Long.toString(shard.blocks - 1)).collect(Collectors.joining("."));
    }

    /** Returns a warning for the operator if the backup has hard-linked ledger segments, and otherwise empty. */
    public Optional<String> warning() {
        return segmentsShared == 0
                ? Optional.empty()
                : Optional.of(
                        "the backup shares " + segmentsShared
                                + " of its ledger segments with the database or another backup through hard links, because the disk is short"
                                + " of room. Corruption of such a file destroys its records in both. Back up to another disk, or run the backup"
                                + " again with --copy or with more free space: copies must leave the size of the database free, and at least 1 GiB");
    }
}
