package io.blockdb.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Bucket;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Sha256;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stores and reads anchored checkpoints in an S3 bucket with Object Lock. The objects are:
 *
 * <pre>
 *   LEDGER/SIZE-ID.note   a signed checkpoint. ID is a hash of its bytes, because signatures vary
 *   lock-tests/TIME       a locked object that a server has tried to delete
 * </pre>
 *
 * <p>Threading: thread-safe.
 *
 * @param bucket the underlying bucket
 */
public record AnchorBucket(Bucket bucket) {
    private static final int NOTE_MAX = 1 << 20;
    private static final int PAGE = 1000;
    private static final Pattern NAME = Pattern.compile("[0-9a-f]+/[0-9]{16}-[0-9a-f]{32}\\.note");

    /**
     * Tests that the bucket enforces Object Lock, by locking an object and trying to delete it. Some object stores
     * accept a lock and ignore it. Throws if the lock is rejected or ignored.
     *
     * @return false if the test is inconclusive, because an unlocked object cannot be deleted either
     */
    public boolean testLock(Instant now) throws IOException {
        String name = "lock-tests/" + now.toEpochMilli();
        byte[] content = "BlockDB has tested whether this object can be deleted.\n".getBytes(UTF_8);
        try {
            boolean unused = bucket.put(name, content, now.plus(Duration.ofDays(1)));
        } catch (Bucket.RefusedException e) {
            throw new IOException(
                    "the bucket refuses a locked object. Does it have Object Lock, and may this user lock? "
                            + e.getMessage(),
                    e);
        }
        try {
            bucket.delete(name);
        } catch (Bucket.RefusedException expected) {
            // Without permission to list versions, the delete is rejected before the lock is tested. The following call
            // throws in that case.
            bucket.versions(name, version -> {});
            if (bucket.get(name, content.length) != null) {
                return deletesUnlocked(name + "-unlocked", content);
            }
        }
        throw new IOException(
                bucket.url() + " has deleted a locked object, so it protects nothing. Use a server with Object Lock");
    }

    private boolean deletesUnlocked(String name, byte[] content) throws IOException {
        try {
            boolean unused = bucket.put(name, content);
            bucket.delete(name);
            return true;
        } catch (Bucket.RefusedException e) {
            return false;
        }
    }

    /**
     * Stores a checkpoint under a lock that lasts until {@code lockedUntil}. Storing the same checkpoint again has no
     * effect.
     */
    public void put(Checkpoint checkpoint, Instant lockedUntil) throws IOException {
        byte[] note = checkpoint.note().getBytes(UTF_8);
        String name = checkpoint.origin().ledgerId() + "/" + AnchorFiles.name(checkpoint.treeSize()) + "-" + id(note)
                + ".note";
        if (!bucket.put(name, note, lockedUntil)) {
            throw new IOException(bucket.url() + "/" + name + " exists, and has other content than its name says");
        }
    }

    private static String id(byte[] note) {
        return HexFormat.of().formatHex(Sha256.create().digest(note), 0, 16);
    }

    /**
     * Returns the ledger's largest checkpoint of at least {@code size} blocks, or null if there is none. It sees only
     * current object versions, and not those that a later write or delete has hidden.
     */
    public @Nullable Checkpoint largest(LedgerId ledger, long size) throws IOException {
        String last = null;
        List<String> page = bucket.list(ledger + "/", ledger + "/" + AnchorFiles.name(size), PAGE);
        while (!page.isEmpty()) {
            for (String name : page) {
                last = NAME.matcher(name).matches() ? name : last;
            }
            page = page.size() < PAGE ? List.of() : bucket.list(ledger + "/", page.get(PAGE - 1), PAGE);
        }
        LockedCheckpoint found = last == null ? null : read(last, null);
        return found == null ? null : found.checkpoint();
    }

    /**
     * Visits every version of a ledger's checkpoint objects, except those whose names denote fewer than {@code size}
     * blocks. Old versions matter because a lock protects only one version of an object, and a later write or delete
     * can hide that version.
     */
    public void versions(LedgerId ledger, long size, Bucket.Visitor visitor) throws IOException {
        bucket.versions(ledger + "/", size == 0 ? "" : ledger + "/" + AnchorFiles.name(size), visitor);
    }

    /**
     * Reads a stored checkpoint. Returns null if the object does not exist, or is not a checkpoint.
     *
     * @param version the object's version ID, or null for the current version
     */
    public @Nullable LockedCheckpoint read(String name, @Nullable String version) throws IOException {
        Bucket.Content found = bucket.read(name, version, NOTE_MAX);
        try {
            return found == null || found.bytes() == null
                    ? null
                    : new LockedCheckpoint(Checkpoint.parse(found.bytes()), found.lockedUntil());
        } catch (MalformedException e) {
            return null;
        }
    }

    /**
     * A checkpoint that was read from the bucket, and its lock.
     *
     * @param checkpoint the stored checkpoint, whose signatures have not been verified
     * @param lockedUntil when its compliance-mode lock expires, or null if it has none or the caller may not read it
     */
    public record LockedCheckpoint(
            Checkpoint checkpoint, @Nullable Instant lockedUntil) {}
}
