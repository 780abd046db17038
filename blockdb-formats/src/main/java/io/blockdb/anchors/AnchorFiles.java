package io.blockdb.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Stores the checkpoints that anchors have accepted for one ledger, with their evidence. They are kept outside the
 * ledger, because recording an acceptance there would add a block that needs anchoring in turn. Each file holds one
 * {@link AnchoredCheckpoint} as text, and is named after its block count.
 *
 * <pre>
 *   anchors/LEDGER/newest/SIZE   for each anchor, the newest checkpoint that it has accepted
 *   anchors/LEDGER/stamps/SIZE   the first RFC 3161 timestamp of each hour, kept permanently
 * </pre>
 *
 * <p>Threading: only one thread at a time may write. Any thread or process may read.
 */
public final class AnchorFiles {
    /** The name of the subdirectory of the data directory that holds the anchor files. */
    public static final String DIRECTORY = "anchors";

    private static final int FILE_MAX = 1 << 20;
    private static final Pattern NAME = Pattern.compile("[0-9]{16}");

    private final FileSystem files;
    private final Path directory;

    /**
     * Provides access to one ledger's anchor files.
     *
     * @param dataDirectory the server's top-level data directory, even if the ledger is a shard
     */
    public AnchorFiles(FileSystem files, Path dataDirectory, LedgerId ledger) {
        this.files = files;
        this.directory = dataDirectory.resolve(DIRECTORY).resolve(ledger.toString());
    }

    /** Provides access to one ledger's anchor files on the real file system. */
    public static AnchorFiles of(Path dataDirectory, LedgerId ledger) {
        return new AnchorFiles(Environment.system().fileSystem(), dataDirectory, ledger);
    }

    /** Returns the newest checkpoint that each anchor has accepted, with all of its acceptances, largest first. */
    public List<AnchoredCheckpoint> newest() throws IOException {
        TreeMap<Long, AnchoredCheckpoint> found = new TreeMap<>();
        for (long size : sizes("newest")) {
            try {
                found.put(size, read("newest", size));
            } catch (NoSuchFileException replacedMeanwhile) {
                return newest();
            }
        }
        return List.copyOf(found.descendingMap().values());
    }

    /**
     * Returns up to {@code limit} permanently kept timestamps, for checkpoints of more than {@code after} blocks,
     * smallest first.
     */
    public List<AnchoredCheckpoint> stamps(long after, int limit) throws IOException {
        List<AnchoredCheckpoint> found = new ArrayList<>();
        for (long size : sizes("stamps")) {
            if (size > after && found.size() < limit) {
                found.add(read("stamps", size));
            }
        }
        return found;
    }

    /**
     * Durably stores a checkpoint's acceptances, and deletes the checkpoints that are no longer any anchor's newest.
     * The first timestamp of each hour is also kept permanently.
     *
     * @return the new result of {@link #newest}
     * @throws IllegalArgumentException if a stored checkpoint of the same size has a different root
     */
    public List<AnchoredCheckpoint> add(AnchoredCheckpoint added) throws IOException {
        TreeMap<Long, AnchoredCheckpoint> all = new TreeMap<>();
        newest().forEach(each -> all.put(each.size(), each));
        AnchoredCheckpoint before = all.get(added.size());
        if (before != null
                && !before.checkpoint().root().equals(added.checkpoint().root())) {
            throw new IllegalArgumentException("another checkpoint of " + added.size() + " blocks is stored");
        }
        long lastHour = all.values().stream().mapToLong(AnchorFiles::hour).max().orElse(-1);
        if (hour(added) >= 0 && hour(added) != lastHour) {
            keepStamp(added);
        }
        AnchoredCheckpoint merged = before == null ? added : before.with(added);
        write("newest", merged);
        all.put(merged.size(), merged);

        List<AnchoredCheckpoint> kept = new ArrayList<>();
        Set<String> coveredAnchors = new HashSet<>();
        for (AnchoredCheckpoint each : all.descendingMap().values()) {
            if (coveredAnchors.addAll(
                    each.acceptances().stream().map(AnchorAcceptance::anchor).toList())) {
                kept.add(each);
            } else {
                files.delete(path("newest", each.size()));
            }
        }
        return List.copyOf(kept);
    }

    /**
     * Keeps a checkpoint's timestamp permanently. An existing timestamp for the same block count is not replaced,
     * because the earlier time proves more.
     */
    public void keepStamp(AnchoredCheckpoint stamped) throws IOException {
        if (!files.exists(path("stamps", stamped.size()))) {
            write("stamps", new AnchoredCheckpoint(stamped.checkpoint(), stamped.of(AnchorAcceptance.Kind.STAMP)));
        }
    }

    private static long hour(AnchoredCheckpoint anchored) {
        return anchored.of(AnchorAcceptance.Kind.STAMP).stream()
                .mapToLong(stamp -> TimeUnit.MICROSECONDS.toHours(stamp.time()))
                .max()
                .orElse(-1);
    }

    private List<Long> sizes(String subdirectory) throws IOException {
        Path parent = directory.resolve(subdirectory);
        return !files.exists(parent)
                ? List.of()
                : files.list(parent).stream()
                        .filter(NAME.asMatchPredicate())
                        .map(Long::valueOf)
                        .sorted()
                        .toList();
    }

    private Path path(String subdirectory, long size) {
        return directory.resolve(subdirectory).resolve(name(size));
    }

    /** Formats a block count as 16 digits, so that file and object names sort numerically. */
    static String name(long size) {
        return String.format(Locale.ROOT, "%016d", size);
    }

    private AnchoredCheckpoint read(String subdirectory, long size) throws IOException {
        Path path = path(subdirectory, size);
        try (ReadableFile file = files.openForReading(path)) {
            byte[] bytes = new byte[(int) Math.min(FILE_MAX, file.size())];
            AnchoredCheckpoint read =
                    AnchoredCheckpoint.parse(new String(bytes, 0, file.read(0, bytes, 0, bytes.length), UTF_8));
            if (read.size() != size) {
                throw new MalformedException("expected a checkpoint of " + size + " blocks, found " + read.size());
            }
            return read;
        } catch (MalformedException e) {
            throw new IOException(path + " is damaged: " + e.getMessage() + ". Move the file away", e);
        }
    }

    private void write(String subdirectory, AnchoredCheckpoint anchored) throws IOException {
        Path parent = directory.resolve(subdirectory);
        if (!files.exists(parent)) {
            files.createDirectories(parent);
            for (Path above : List.of(directory, directory.resolve(".."), directory.resolve("../.."))) {
                files.syncDirectory(above.toAbsolutePath().normalize());
            }
        }
        byte[] text = anchored.text().getBytes(UTF_8);
        AtomicFileWriter.write(files, parent, name(anchored.size()), "new", text, text.length);
    }
}
