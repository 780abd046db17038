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
 * What the anchors of one ledger have accepted. It lies beside the ledger, because an entry for each acceptance would
 * need the next one. Each file has the text of one {@link AnchoredCheckpoint}, and the checkpoint's size as its name.
 *
 * <pre>
 *   anchors/LEDGER/newest/SIZE   for each anchor, the newest checkpoint that it has accepted
 *   anchors/LEDGER/stamps/SIZE   the first time stamp of each hour, for ever
 * </pre>
 *
 * <p>Threading: one thread at a time adds. Any thread or process reads.
 */
public final class AnchorFiles {
    /** The directory in the data directory. */
    public static final String DIRECTORY = "anchors";

    private static final int FILE_MAX = 1 << 20;
    private static final Pattern NAME = Pattern.compile("[0-9]{16}");

    private final FileSystem files;
    private final Path directory;

    /** @param dataDirectory that of the server, also for a shard */
    public AnchorFiles(FileSystem files, Path dataDirectory, LedgerId ledger) {
        this.files = files;
        this.directory = dataDirectory.resolve(DIRECTORY).resolve(ledger.toString());
    }

    /** The files on the disk. */
    public static AnchorFiles of(Path dataDirectory, LedgerId ledger) {
        return new AnchorFiles(Environment.system().fileSystem(), dataDirectory, ledger);
    }

    /** The newest checkpoint of each anchor, with all anchors that have accepted it. The largest is first. */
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

    /** The stamps that are kept for ever, of more than {@code after} blocks. The smallest is first. */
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
     * Stores acceptances durably, and deletes those that they replace.
     *
     * @return {@link #newest} afterwards
     * @throws IllegalArgumentException if a stored checkpoint of that size has another root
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
        Set<String> served = new HashSet<>();
        for (AnchoredCheckpoint each : all.descendingMap().values()) {
            if (served.addAll(
                    each.acceptances().stream().map(AnchorAcceptance::anchor).toList())) {
                kept.add(each);
            } else {
                files.delete(path("newest", each.size()));
            }
        }
        return List.copyOf(kept);
    }

    /**
     * Keeps the stamp of a checkpoint for ever. An earlier stamp of the same checkpoint stays, since it proves more.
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

    private List<Long> sizes(String part) throws IOException {
        Path parent = directory.resolve(part);
        return !files.exists(parent)
                ? List.of()
                : files.list(parent).stream()
                        .filter(NAME.asMatchPredicate())
                        .map(Long::valueOf)
                        .sorted()
                        .toList();
    }

    private Path path(String part, long size) {
        return directory.resolve(part).resolve(name(size));
    }

    /** A size as a name that sorts like it. */
    static String name(long size) {
        return String.format(Locale.ROOT, "%016d", size);
    }

    private AnchoredCheckpoint read(String part, long size) throws IOException {
        Path path = path(part, size);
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

    private void write(String part, AnchoredCheckpoint anchored) throws IOException {
        Path parent = directory.resolve(part);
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
