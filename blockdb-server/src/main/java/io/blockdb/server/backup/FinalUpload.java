package io.blockdb.server.backup;

import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.copies.BackupInUseException;
import io.blockdb.db.copies.BackupMissingException;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.db.duty.StepResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * The work of the upload thread while the server stops. It uploads the blocks that {@link BackupShutdown} requires,
 * reads the end of the backup back to confirm them, and releases the lease.
 *
 * <p>Confined to the upload thread.
 *
 * @param erasuresRemain whether the maintenance thread is still removing erased values, for which it needs the lease
 */
record FinalUpload(
        ContinuousBackup writer,
        Bucket bucket,
        BackupEncryption keys,
        BackupUploader uploader,
        OwnReplicas replicas,
        BackupMembers members,
        BackupShutdown shutdown,
        BooleanSupplier erasuresRemain) {
    /**
     * Attempts the upload or, once that is done, the release of the lease. Reports the outcome to the
     * {@link BackupShutdown}.
     */
    void attempt() throws IOException {
        try {
            if (shutdown.isUploadPending() && upload()) {
                shutdown.recordUploaded();
            }
            if (shutdown.isCleaningUp() && !erasuresRemain.getAsBoolean()) {
                uploader.release(writer);
                shutdown.recordCleanedUp();
            }
        } catch (BackupInUseException inUse) {
            shutdown.recordLeaseWait(String.valueOf(inUse.getMessage()), inUse.untilExpiry());
            throw inUse;
        } catch (IOException e) {
            shutdown.recordFailure(String.valueOf(e.getMessage()));
            throw e;
        }
    }

    /**
     * Uploads if this server is responsible for that, and returns whether the backup has the blocks that the shutdown
     * requires.
     */
    private boolean upload() throws IOException {
        boolean leader = uploader.updateRole(writer);
        // Check the quorum first, because a leader that has just lost its quorum would block in a linearizable read
        // until the timeout.
        if (leader && members.hasQuorum()) {
            try {
                return uploader.round(writer, true).equals(StepResult.DONE) && confirmUpload();
            } catch (BackupRefusedException rejection) {
                throw rejection;
            } catch (IOException e) {
                // The failure does not matter if the backup is already complete. Checking that needs neither the lease
                // nor a quorum.
                if (writer.maintenance().damage() == null && isComplete(readEndAfter(e))) {
                    return true;
                }
                throw e;
            }
        }
        if (!leader && !shutdown.uploadsItself()) {
            return false;
        }
        BackupEnd end = ContinuousBackup.endOf(bucket, keys);
        if (isComplete(end)) {
            return true;
        }
        if (!writer.exists()) {
            throw new IOException(bucket.url() + " has no backup, and only a leader begins one. Check that its disk is"
                    + " mounted, and start the cluster again");
        }
        // Without a restore point, start from each shard's first block, which depends on no other shard.
        List<Long> uploaded = end.shards().size() == shutdown.owed().size()
                ? blocksOf(end)
                : Collections.nCopies(shutdown.owed().size(), 1L);
        return uploader.uploadFromReplicas(writer, () -> replicas.closedCut(uploaded)) && confirmUpload();
    }

    /**
     * Reads the end of the backup after a failed upload. If that fails too, throws the upload's exception, which has
     * the advice for the operator.
     */
    private BackupEnd readEndAfter(IOException failure) throws IOException {
        try {
            return ContinuousBackup.endOf(bucket, keys);
        } catch (IOException e) {
            failure.addSuppressed(e);
            throw failure;
        }
    }

    /**
     * Confirms after a complete upload that the backup has the required blocks, and no known corruption. Returns true,
     * or throws with the reason.
     */
    private boolean confirmUpload() throws IOException {
        String corruption = writer.maintenance().damage();
        if (corruption != null) {
            throw new IOException("the backup is corrupt, and not yet repaired: " + corruption);
        }
        BackupEnd end = ContinuousBackup.endOf(bucket, keys);
        if (end.shards().isEmpty()) {
            throw new BackupMissingException(bucket.url());
        }
        if (!hasOwedBlocks(end)) {
            if (reachesOwed(writer.restorableBlocks())) {
                writer.forget(); // The next attempt then reads the bucket again, and repairs the backup.
                throw new IOException("the backup lacks restore points that this server has written");
            }
            throw new IOException("some acknowledged writes are only on members that have stopped or do not answer."
                    + " Start the cluster again, wait until backup.lag_ms in /health is small, and then stop it");
        }
        if (!writer.maintenance().hasAllSteps()) {
            throw new IOException("the backup has lost objects, and is not yet repaired");
        }
        return true;
    }

    private boolean isComplete(BackupEnd end) throws IOException {
        return hasOwedBlocks(end) && writer.maintenance().hasAllSteps();
    }

    private boolean reachesOwed(List<Long> blocks) {
        List<Long> owed = shutdown.owed();
        return blocks.size() == owed.size()
                && IntStream.range(0, owed.size()).allMatch(shard -> blocks.get(shard) >= owed.get(shard));
    }

    private static List<Long> blocksOf(BackupEnd end) {
        return end.shards().stream().map(BackupEnd.Shard::blocks).toList();
    }

    /**
     * Returns whether the backup has the blocks that the shutdown requires. It also compares hashes, because a clone
     * may have written the same number of blocks.
     */
    private boolean hasOwedBlocks(BackupEnd end) throws IOException {
        if (!reachesOwed(blocksOf(end))) {
            return false;
        }
        List<ComparedLedger> differing = new ArrayList<>();
        for (ComparedLedger ledger : replicas.ledgers()) {
            if (end.mismatch(ledger) != null) {
                differing.add(ledger);
            }
        }
        // A replica that merely lags behind the backup also differs from it, but has no writes that the backup lacks.
        return differing.isEmpty()
                || ContinuousBackup.difference(bucket, keys, differing, List.of())
                        .own()
                        .equals(new BackupDifference.Writes(0, true));
    }
}
