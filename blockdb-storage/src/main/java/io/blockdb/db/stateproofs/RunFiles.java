package io.blockdb.db.stateproofs;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the directory with the sorted runs of one proved table. Its manifest, the file {@code RUNS}, lists the runs
 * from which the next open resumes:
 * <pre>
 *   "BDBR" | u8 version 1 | table | i64 blocks | hash of the last block | i64 changedAt | varint runs
 *   for each run: {@link SortedRun.Head} | name of its file, or empty | its bytes if it has no file
 *   CRC32C of all preceding bytes
 * </pre>
 *
 * <p>Threading: any thread may call {@link #newFile} and {@link #create}. The other methods need external
 * synchronisation.
 */
final class RunFiles {
    private static final Logger LOG = LoggerFactory.getLogger(RunFiles.class);

    static final String NAME = "RUNS";
    private static final int MAGIC = 0x42444252;
    private static final int VERSION = 1;
    private static final int LENGTH_MAX = 64 << 20;
    private static final Pattern FILE_NAME = Pattern.compile("[0-9]+\\.run");

    private final FileSystem files;
    private final Path directory;
    private final TableName table;
    private final boolean ownerOnly;
    private final AtomicLong numbers = new AtomicLong();

    RunFiles(FileSystem files, Path parent, TableName table) {
        this(files, parent, table, false);
    }

    private RunFiles(FileSystem files, Path parent, TableName table, boolean ownerOnly) {
        this.ownerOnly = ownerOnly;
        this.files = files;
        this.directory = parent.resolve(RunDirectories.nameOf(table));
        this.table = table;
    }

    FileSystem files() {
        return files;
    }

    /**
     * Creates an instance for temporary runs. Their files are readable only by their owner, because they contain keys
     * and the directory may be shared with other users.
     */
    static RunFiles temporary(FileSystem files, Path parent, TableName table) {
        return new RunFiles(files, parent, table, true);
    }

    /** Creates the run file at a path that {@link #newFile} returned. */
    WritableFile create(Path path) throws IOException {
        return ownerOnly ? files.createPrivate(path) : files.create(path);
    }

    /** Returns an unused path for a run file, creating the directory if necessary. */
    Path newFile() throws IOException {
        files.createDirectories(directory);
        Path path;
        do {
            path = directory.resolve(numbers.incrementAndGet() + ".run");
        } while (files.exists(path));
        return path;
    }

    /**
     * Atomically replaces {@code RUNS}, so that the next open resumes from these runs. Their files must be synced
     * already.
     */
    void save(RunSet runSet) throws IOException {
        ByteWriter out = new ByteWriter(4096);
        out.i32(MAGIC).u8(VERSION).text(table.toString());
        out.i64(runSet.point().blocks())
                .bytes(runSet.point().lastHash().toBytes())
                .i64(runSet.changedAt());
        out.varint(runSet.runs().size());
        for (SortedRun run : runSet.runs()) {
            run.head().encode(out);
            out.text(run.fileName()).sized(run.memory());
        }
        out.i32(RunWriter.checksum(out.array(), 0, out.size()));
        files.createDirectories(directory);
        files.syncDirectory(directory);
        AtomicFileWriter.write(files, directory, NAME, NAME + ".tmp", out.array(), out.size());
    }

    /**
     * Opens the runs that {@code RUNS} lists. Returns null if there is no such file, or if the ledger does not contain
     * the blocks from which they were built.
     *
     * @param blocks the number of blocks that are visible to readers
     * @param owned whether the caller owns the directory. If so, a run's file is deleted when its last reference is
     *     released, and runs stored inline in {@code RUNS} get files if they no longer fit in memory
     */
    @Nullable
    RunSet load(Ledger ledger, long blocks, boolean owned) throws IOException {
        if (!files.exists(directory.resolve(NAME))) {
            return null;
        }
        List<SortedRun> runs = new ArrayList<>();
        try {
            ByteReader in = read();
            long savedBlocks;
            Hash lastHash;
            long changedAt;
            List<SortedRun.Head> heads = new ArrayList<>();
            List<String> names = new ArrayList<>();
            List<byte[]> contents = new ArrayList<>();
            try {
                if (in.i32() != MAGIC || in.u8() != VERSION || !in.text().equals(table.toString())) {
                    throw new CorruptRunException(NAME + " has another version or belongs to another table", null);
                }
                savedBlocks = in.i64();
                lastHash = Hash.of(in.bytes(Hash.LENGTH));
                changedAt = in.i64();
                for (long left = in.varint(); left > 0; left--) {
                    heads.add(SortedRun.Head.decode(in));
                    names.add(in.text());
                    contents.add(in.sized());
                }
                in.expectEnd("the list of runs");
            } catch (CorruptionException e) {
                throw new CorruptRunException(NAME + " is damaged: " + e.reason(), e);
            }
            requireConsistent(heads, names, contents);
            LedgerPoint point = savedBlocks < 0 || savedBlocks > blocks ? null : ledger.pointAt(savedBlocks);
            if (point == null || !point.lastHash().equals(lastHash)) {
                return null;
            }
            boolean spilled = false;
            for (int i = 0; i < heads.size(); i++) {
                SortedRun.Head head = heads.get(i);
                if (!names.get(i).isEmpty()) {
                    runs.add(open(head, names.get(i)));
                } else {
                    byte[] content = contents.get(i);
                    SortedRun inFile = owned && !SortedRun.fitsInMemory(content.length) ? spill(head, content) : null;
                    spilled |= inFile != null;
                    runs.add(inFile != null ? inFile : SortedRun.inMemory(head, content));
                }
            }
            RunSet runSet = new RunSet(List.copyOf(runs), point, changedAt);
            if (spilled) {
                save(runSet);
            }
            if (owned) {
                runs.clear();
                return runSet;
            }
            return runSet.retain();
        } finally {
            runs.forEach(SortedRun::keep);
            runs.forEach(SortedRun::release);
        }
    }

    /**
     * Validates the content of {@code RUNS}: the spans are contiguous, and the offsets and lengths are possible. File
     * names are checked too, because a forged name could get an unrelated file deleted.
     */
    private static void requireConsistent(List<SortedRun.Head> heads, List<String> names, List<byte[]> contents)
            throws CorruptRunException {
        long entries = 0;
        for (int i = 0; i < heads.size(); i++) {
            SortedRun.Head head = heads.get(i);
            boolean stored = names.get(i).isEmpty()
                    ? contents.get(i).length == head.bytes()
                    : FILE_NAME.matcher(names.get(i)).matches();
            if (!stored
                    || head.span().first() != entries
                    || head.span().end() <= entries
                    || head.top() < 0
                    || head.top() >= head.bytes()) {
                throw new CorruptRunException(NAME + " is damaged: run " + i + " is impossible: " + head, null);
            }
            entries = head.span().end();
        }
    }

    /**
     * Writes an in-memory run to a new file, and syncs it. Returns null if that fails; {@link #deleteAllBut} later
     * removes the partial file.
     */
    private @Nullable SortedRun spill(SortedRun.Head head, byte[] content) {
        try {
            Path path = newFile();
            try (WritableFile file = create(path)) {
                file.write(0, content, 0, content.length);
                file.sync();
            }
            return SortedRun.inFile(head, files, path);
        } catch (IOException e) {
            LOG.warn("a run of proved table '{}' stays in memory, because its file failed: {}", table, e.toString());
            return null;
        }
    }

    private SortedRun open(SortedRun.Head head, String name) throws IOException {
        try {
            return SortedRun.inFile(head, files, directory.resolve(name));
        } catch (NoSuchFileException e) {
            throw new CorruptRunException(name, 0, name + " is missing", e);
        }
    }

    private ByteReader read() throws IOException {
        try (ReadableFile file = files.openForReading(directory.resolve(NAME))) {
            byte[] bytes = new byte[(int) Math.min(file.size(), LENGTH_MAX)];
            int checked = file.read(0, bytes, 0, bytes.length) - Integer.BYTES;
            if (checked < 0 || ByteBuffer.wrap(bytes).getInt(checked) != RunWriter.checksum(bytes, 0, checked)) {
                throw new CorruptRunException("the checksum of " + NAME + " is wrong", null);
            }
            return new ByteReader(NAME, 0, bytes, 0, checked);
        }
    }

    /** Converts corruption of a table's runs to the failure that {@code verify} reports. */
    static Failure failure(TableName table, CorruptRunException corruption) {
        return new Failure(
                "index/" + RunDirectories.nameOf(table) + "/"
                        + (corruption.file().isEmpty() ? NAME : corruption.file()),
                corruption.offset(),
                -1,
                "the runs of proved table '" + table + "' must be built again: " + corruption.getMessage());
    }

    /** Deletes the files that do not belong to the {@code saved} runs. If that is null, deletes the whole directory. */
    void deleteAllBut(@Nullable RunSet saved) throws IOException {
        if (saved == null) {
            RunDirectories.delete(files, directory);
            return;
        }
        for (String name : files.list(directory)) {
            if (!name.equals(NAME)
                    && saved.runs().stream().noneMatch(run -> run.fileName().equals(name))) {
                files.delete(directory.resolve(name));
            }
        }
    }

    /** Deletes {@code RUNS}, so that the next open rebuilds the runs from the ledger. */
    void forget() throws IOException {
        if (files.exists(directory.resolve(NAME))) {
            files.delete(directory.resolve(NAME));
        }
    }
}
