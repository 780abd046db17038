package io.blockdb.db;

import io.blockdb.base.LedgerId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The result of a backup.
 *
 * @param ledgerId id of the ledger
 * @param blocks number of blocks in the backup
 * @param entries number of entries in the backup
 * @param checkpointSize number of blocks that the backup's checkpoint covers; 0 if there is no checkpoint
 * @param notSigned why no newer checkpoint could be signed; empty if one was signed
 * @param filesKept number of files that were already there
 * @param filesLinked number of files that are hard links to the database's files
 * @param filesCopied number of files that were copied
 * @param bytesCopied number of bytes that were copied
 * @param erasedKept number of values that the backup still contains although they were erased after this run or the
 *     previous one copied them
 * @param withKeys whether the backup contains private keys
 * @param recorded whether the database remembers the backup; it cannot if it is open read-only
 * @param shards the report of each shard; empty for a database with one ledger
 * @param segmentsShared number of ledger segments that are hard links, for lack of room, to files of the database or of
 *     another backup. Corruption of such a file hits both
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
    /** Copies the list. */
    public BackupReport {
        shards = List.copyOf(shards);
    }

    /** The report of a backup that shares no segment with its database. */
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

    /** The report of one ledger. */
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

    /** The report of all shards. It has the sums of their numbers, and the id of shard 0. */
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

    /** The heights at which the shards end, such as {@code 12.40.7}. Empty without shards. */
    public String cut() {
        return shards.stream().map(shard -> Long.toString(shard.blocks - 1)).collect(Collectors.joining("."));
    }

    /** What to tell the operator if the backup shares segments. */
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
