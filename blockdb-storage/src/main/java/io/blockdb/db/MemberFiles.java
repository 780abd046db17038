package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.io.DirectoryLock;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.Volumes;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the marker files with which an operator controls a stopped server, such as a request for cluster
 * recovery. The server acts on them at its next start.
 *
 * @hidden
 */
@Internal
public final class MemberFiles {
    /** The real file system. Raft's files are always stored there, whichever environment the database uses. */
    private static final DiskFileSystem DISK = new DiskFileSystem();

    private static final String DETACHED = "DETACHED";
    private static final String STAGING_DIRECTORY = "quarantine/history.part";
    private static final List<String> HISTORY_FILES =
            List.of("ledger", "index", "tree", "keys", "anchors", "shards", MemberList.FILE_NAME);

    /**
     * The kind of recovery that a member performs at its next start. The file {@code raft/RECOVER} contains the
     * constant's name in lower case.
     */
    public enum Recovery {
        /** The surviving members form a new cluster together. */
        TOGETHER,
        /** This server forms a new cluster on its own. */
        ALONE,
        /** This server rejoins its existing cluster. */
        REJOIN,
        /**
         * Resolves a split brain in favour of this server's cluster, if that cluster is waiting for the operator's
         * choice. Otherwise this acts like {@link #ALONE}.
         */
        CHOSEN
    }

    private MemberFiles() {}

    /** Reads a small marker file, up to 4,096 bytes. Returns an empty array if the file does not exist. */
    static byte[] read(Path path) throws IOException {
        if (!DISK.exists(path)) {
            return new byte[0];
        }
        try (ReadableFile file = DISK.openForReading(path)) {
            byte[] bytes = new byte[4096];
            return Arrays.copyOf(bytes, Math.max(0, file.read(0, bytes, 0, bytes.length)));
        }
    }

    private static boolean has(Path root, String name) throws IOException {
        return DISK.isDirectory(root) && DISK.exists(root.resolve(name));
    }

    static void deleteIfExists(Path path) throws IOException {
        if (DISK.exists(path)) {
            DISK.delete(path);
        }
    }

    /** Returns the URL at which the server last saw its continuous backup, or an empty string if it never had one. */
    public static String backupUrl(Path root) throws IOException {
        return new BackupWriterFile(DISK, root).read().url();
    }

    /** Durably requests a recovery at the server's next start, by writing {@code raft/RECOVER}. */
    public static void request(Path root, Recovery recovery) throws IOException {
        if (recovery == Recovery.CHOSEN) {
            recordChoice(root);
        }
        String word = recovery.name().toLowerCase(Locale.ROOT);
        AtomicOutputFile.writeDurably(root.resolve("raft/RECOVER"), (word + "\n").getBytes(UTF_8));
    }

    /**
     * Resolves a split brain in favour of the history in this directory. Unless the ledger is empty, this stores a
     * recording gap, even if the server has not prepared one. The gap pauses age-based erasure, because the discarded
     * history may have had writes, such as a legal hold, that this one lacks.
     *
     * @param head the head of the ledger, or of shard 0 if there are shards; null if the ledger has no block
     */
    public static void keepHistory(Path root, @Nullable LedgerPoint head) throws IOException {
        if (head != null && BreaksFile.read(DISK, DataDirectory.raftIn(root)).isEmpty()) {
            BreaksFile.add(DISK, root, Break.after(Break.Kind.CHOSEN, head, head.timestamp()));
        }
        request(root, Recovery.CHOSEN);
    }

    /**
     * Puts into effect the recording gaps that the server prepared in {@code raft/} on detecting a divergent history.
     * They apply whichever history the operator chooses, because either choice loses writes.
     */
    private static void recordChoice(Path root) throws IOException {
        for (Break prepared : BreaksFile.read(DISK, DataDirectory.raftIn(root))) {
            BreaksFile.add(DISK, root, prepared);
        }
    }

    /**
     * Returns whether a directory contains a cluster's member list, as a member's directory and its restored backup do.
     */
    public static boolean namesMembers(Path root) throws IOException {
        return has(root, MemberList.FILE_NAME);
    }

    /**
     * Returns the id of the ledger in a data directory, or of shard 0 if there are shards. Returns null if there is no
     * ledger. This modifies nothing.
     */
    public static @Nullable LedgerId ledgerId(Path root) throws IOException {
        return has(root, "ledger") ? Ledger.idOf(DISK, root.resolve("ledger")) : null;
    }

    /**
     * Marks a restored directory as a detached copy, whose server contacts no member, bucket, anchor or signer. This
     * also deletes its member list.
     */
    public static void detach(Path root) throws IOException {
        String text = "This is a detached copy. Its server contacts no member, bucket, anchor or signer.\n";
        AtomicOutputFile.writeDurably(root.resolve(DETACHED), text.getBytes(UTF_8));
        deleteIfExists(root.resolve(MemberList.FILE_NAME));
    }

    /** Returns whether {@link #detach} has marked the directory as a detached copy. */
    public static boolean isDetached(Path root) throws IOException {
        return has(root, DETACHED);
    }

    /**
     * Returns the data directory that a ledger's directory belongs to: the parent of {@code shards} for
     * {@code shards/N}, and otherwise the given directory itself.
     */
    public static Path dataDirectoryOf(Path ledger) {
        Path parent = ledger.toAbsolutePath().normalize().getParent();
        Path above = parent != null && parent.endsWith("shards") ? parent.getParent() : null;
        return above == null ? ledger : above;
    }

    /**
     * Returns why a sharded directory rejects writes after a point-in-time restore. Returns an empty string for any
     * other directory.
     */
    public static String refusalOfPastShards(Path root) throws IOException {
        return has(root, "shards") ? DataDirectory.refusalOfPast(DISK, root) : "";
    }

    /**
     * Abandons this directory's history: moves the ledgers and the Raft files into {@code quarantine/}, where they form
     * a readable data directory. The server then joins a cluster as an empty member does, and never forms one. Calling
     * this again completes an interrupted move.
     *
     * @return the directory that now contains the abandoned history
     * @throws DatabaseInUseException if the server is running
     * @throws IOException if moving fails. If one of the directories is a mount point or a symbolic link, nothing was
     *     changed
     */
    public static Path giveUpHistory(Path root) throws IOException {
        try (DirectoryLock lock = DirectoryLock.exclusive(DISK, root)) {
            if (lock == null) {
                throw new DatabaseInUseException("the database at " + root + " is in use; stop its server first");
            }
            Volumes.requireMovable(
                    DISK,
                    root,
                    Stream.concat(HISTORY_FILES.stream(), Stream.of("raft", "quarantine"))
                            .toList(),
                    "Keep this directory as it is, and start a server with an empty one and --join");
            recordChoice(root);
            Path stagingDirectory = root.resolve(STAGING_DIRECTORY);
            DISK.createDirectories(stagingDirectory);
            DISK.syncDirectory(root.resolve("quarantine"));
            DISK.syncDirectory(root);
            for (String name : HISTORY_FILES) {
                if (DISK.exists(root.resolve(name))) {
                    DISK.move(root.resolve(name), stagingDirectory.resolve(name));
                }
            }
            if (!DISK.exists(DataDirectory.raftIn(stagingDirectory))) {
                DISK.createDirectories(DataDirectory.raftIn(root));
                DISK.move(DataDirectory.raftIn(root), DataDirectory.raftIn(stagingDirectory));
            }
            DISK.createDirectories(DataDirectory.raftIn(root));
            // Mark both directories as a member's, which prevents standalone writes to them. If the marker file is
            // empty, recovery fills in the id.
            Path memberMarker = DataDirectory.memberMarkIn(stagingDirectory);
            byte[] id = read(memberMarker);
            AtomicOutputFile.writeDurably(memberMarker, id);
            AtomicOutputFile.writeDurably(DataDirectory.memberMarkIn(root), id);
            request(root, Recovery.REJOIN);
            DISK.syncDirectory(stagingDirectory);
            DISK.syncDirectory(root);
            Path destination = stagingDirectory;
            for (int n = 1; DISK.exists(destination); n++) {
                destination = stagingDirectory.resolveSibling("history-" + n);
            }
            DISK.move(stagingDirectory, destination);
            DISK.syncDirectory(root.resolve("quarantine"));
            return destination;
        }
    }

    /**
     * Returns whether {@link #giveUpHistory} was interrupted. No server may start in the directory until that move is
     * completed.
     */
    public static boolean isHalfMoved(Path root) throws IOException {
        return has(root, STAGING_DIRECTORY);
    }
}
