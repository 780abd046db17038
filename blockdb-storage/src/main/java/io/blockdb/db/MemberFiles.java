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
 * What an operator decides about the data directory of a stopped server. The server acts on it at its next start.
 *
 * @hidden
 */
@Internal
public final class MemberFiles {
    /** Raft keeps its files on the real disk. */
    private static final DiskFileSystem DISK = new DiskFileSystem();

    private static final String DETACHED = "DETACHED";
    private static final String UNFINISHED = "quarantine/history.part";
    private static final List<String> HISTORY =
            List.of("ledger", "index", "tree", "keys", "anchors", "shards", MemberList.FILE_NAME);

    /** What a member does at its next start. {@code raft/RECOVER} holds the name in lower case. */
    public enum Recovery {
        /** The survivors form a new cluster. */
        TOGETHER,
        /** This server forms a new cluster without any other. */
        ALONE,
        /** This server joins its cluster again. */
        REJOIN,
        /** This server's cluster goes on, if it waits for the operator's choice. Otherwise as {@link #ALONE}. */
        CHOSEN
    }

    private MemberFiles() {}

    /** The content of a file of a line or two; empty if it does not exist. */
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

    /** The URL at which the server has last seen its continuous backup; empty if it has had none. */
    public static String backupUrl(Path root) throws IOException {
        return new BackupWriterFile(DISK, root).read().url();
    }

    /** Asks for a recovery. */
    public static void request(Path root, Recovery recovery) throws IOException {
        if (recovery == Recovery.CHOSEN) {
            recordChoice(root);
        }
        String word = recovery.name().toLowerCase(Locale.ROOT);
        AtomicOutputFile.writeDurably(root.resolve("raft/RECOVER"), (word + "\n").getBytes(UTF_8));
    }

    /**
     * Lets the history in a directory go on. That is a break even if its server has prepared none, because only the
     * other history may have writes, and nothing must be erased before one of its servers joins.
     *
     * @param head the end of the ledger, with shards of shard 0
     */
    public static void keepHistory(Path root, @Nullable LedgerPoint head) throws IOException {
        if (head != null && BreaksFile.read(DISK, DataDirectory.raftIn(root)).isEmpty()) {
            BreaksFile.add(DISK, root, Break.after(Break.Kind.CHOSEN, head, head.timestamp()));
        }
        request(root, Recovery.CHOSEN);
    }

    /**
     * A server that meets another history prepares a break in {@code raft/}. Either choice loses writes, and makes it
     * count.
     */
    private static void recordChoice(Path root) throws IOException {
        for (Break prepared : BreaksFile.read(DISK, DataDirectory.raftIn(root))) {
            BreaksFile.add(DISK, root, prepared);
        }
    }

    /** Whether a directory names the members of a cluster, as that of a member and its restored backup do. */
    public static boolean namesMembers(Path root) throws IOException {
        return has(root, MemberList.FILE_NAME);
    }

    /**
     * The id of the ledger in a data directory, with shards that of shard 0; null if there is none. Changes nothing.
     */
    public static @Nullable LedgerId ledgerId(Path root) throws IOException {
        return has(root, "ledger") ? Ledger.idOf(DISK, root.resolve("ledger")) : null;
    }

    /** Makes a restored directory a copy whose server contacts nobody. */
    public static void detach(Path root) throws IOException {
        String text = "This is a detached copy. Its server contacts no member, bucket, anchor or signer.\n";
        AtomicOutputFile.writeDurably(root.resolve(DETACHED), text.getBytes(UTF_8));
        deleteIfExists(root.resolve(MemberList.FILE_NAME));
    }

    /** Whether {@link #detach} was called. */
    public static boolean isDetached(Path root) throws IOException {
        return has(root, DETACHED);
    }

    /** The data directory of a ledger: for {@code shards/N} the one above it, and otherwise the ledger's own. */
    public static Path dataDirectoryOf(Path ledger) {
        Path parent = ledger.toAbsolutePath().normalize().getParent();
        Path above = parent != null && parent.endsWith("shards") ? parent.getParent() : null;
        return above == null ? ledger : above;
    }

    /** Why a directory with shards takes no writes, if it was restored to the past. Otherwise empty. */
    public static String refusalOfPastShards(Path root) throws IOException {
        return has(root, "shards") ? DataDirectory.refusalOfPast(DISK, root) : "";
    }

    /**
     * Moves the ledgers and the files of Raft into {@code quarantine/}, where they are a data directory that can be
     * read. The server then joins a cluster as an empty one does, and never forms one. A second call finishes an
     * interrupted one.
     *
     * @return where they are now
     * @throws DatabaseInUseException if the server runs
     * @throws IOException also if a part is a mount point or a symbolic link; nothing was changed then
     */
    public static Path giveUpHistory(Path root) throws IOException {
        try (DirectoryLock lock = DirectoryLock.exclusive(DISK, root)) {
            if (lock == null) {
                throw new DatabaseInUseException("the database at " + root + " is in use; stop its server first");
            }
            Volumes.requireMovable(
                    DISK,
                    root,
                    Stream.concat(HISTORY.stream(), Stream.of("raft", "quarantine"))
                            .toList(),
                    "Keep this directory as it is, and start a server with an empty one and --join");
            recordChoice(root);
            Path part = root.resolve(UNFINISHED);
            DISK.createDirectories(part);
            DISK.syncDirectory(root.resolve("quarantine"));
            DISK.syncDirectory(root);
            for (String name : HISTORY) {
                if (DISK.exists(root.resolve(name))) {
                    DISK.move(root.resolve(name), part.resolve(name));
                }
            }
            if (!DISK.exists(DataDirectory.raftIn(part))) {
                DISK.createDirectories(DataDirectory.raftIn(root));
                DISK.move(DataDirectory.raftIn(root), DataDirectory.raftIn(part));
            }
            DISK.createDirectories(DataDirectory.raftIn(root));
            // The mark of a member keeps writers out of both directories. A recovery fills in an empty one.
            Path peer = DataDirectory.memberMarkIn(part);
            byte[] id = read(peer);
            AtomicOutputFile.writeDurably(peer, id);
            AtomicOutputFile.writeDurably(DataDirectory.memberMarkIn(root), id);
            request(root, Recovery.REJOIN);
            DISK.syncDirectory(part);
            DISK.syncDirectory(root);
            Path kept = part;
            for (int n = 1; DISK.exists(kept); n++) {
                kept = part.resolveSibling("history-" + n);
            }
            DISK.move(part, kept);
            DISK.syncDirectory(root.resolve("quarantine"));
            return kept;
        }
    }

    /** Whether {@link #giveUpHistory} was interrupted. No server may start then. */
    public static boolean isHalfMoved(Path root) throws IOException {
        return has(root, UNFINISHED);
    }
}
