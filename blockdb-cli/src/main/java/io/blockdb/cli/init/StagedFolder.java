package io.blockdb.cli.init;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.io.AtomicOutputFile;
import io.blockdb.io.Windows;
import io.blockdb.text.UsageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Fills a new or empty directory in such a way that no server can start with only some of the files. The files are
 * written to a staging directory inside the target, and moved up at the end. A sibling directory would not work,
 * because the target may be a mount point.
 */
final class StagedFolder implements Closeable {
    private final Path target;
    private final Path stage;
    private final boolean created;
    private boolean moving;

    /**
     * Creates the target directory if necessary, and the staging directory inside it.
     *
     * @throws UsageException if the target exists and is not an empty directory
     */
    StagedFolder(Path target) throws IOException {
        this.target = target;
        this.stage = target.resolve(Layout.STAGE);
        this.created = !Files.exists(target, LinkOption.NOFOLLOW_LINKS);
        if (created) {
            Files.createDirectories(Objects.requireNonNull(target.getParent()));
            createPrivate(target);
        } else {
            requireEmpty();
        }
        // If two runs start at the same time, the second fails here.
        createPrivate(stage);
    }

    private void requireEmpty() throws IOException {
        if (!Files.isDirectory(target)) {
            throw new UsageException(target + " is not a directory. Specify a new or empty one");
        }
        for (String name : names(target)) {
            if (!name.equals("lost+found") && !name.equals(Layout.STAGE)) {
                throw new UsageException(target + " contains " + name
                        + ", and init overwrites nothing. Specify a new or empty directory");
            }
        }
        // Advise deleting only the staging directory. A killed run may have moved some files to the target, and a
        // server may already have used them.
        if (Files.exists(stage)) {
            throw new UsageException("another init has not finished in " + target + ". If it no longer runs, delete "
                    + stage + ", and repeat the command");
        }
    }

    /** Returns the staging directory, which holds the files until {@link #complete}. */
    Path path() {
        return stage;
    }

    /**
     * Creates a directory that only its owner can access (mode 700). On Windows, it inherits its parent's permissions.
     */
    static Path createPrivate(Path folder) throws IOException {
        return Windows.IS_HOST
                ? Files.createDirectory(folder)
                : Files.createDirectory(
                        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /** Writes a file atomically. It has mode 600 from its creation onwards. */
    static void writeSecret(Path file, String text) throws IOException {
        try (AtomicOutputFile written = new AtomicOutputFile(file, true)) {
            written.out().write(text.getBytes(UTF_8));
            written.complete();
        }
    }

    static void write(Path file, String text) throws IOException {
        AtomicOutputFile.write(file, text.getBytes(UTF_8));
    }

    /**
     * Moves the staged files into the target directory, and fsyncs the directories so that the files survive a power
     * failure.
     */
    void complete() throws IOException {
        for (Path path : deepestFirst()) {
            syncIfFolder(path);
        }
        moving = true;
        // Move the configuration file last: a server that found it without the ledger would create an empty ledger.
        for (String name : names(stage).stream()
                .sorted(Comparator.comparing(Layout.SETTINGS::equals))
                .toList()) {
            Files.move(stage.resolve(name), target.resolve(name));
            syncIfFolder(target);
        }
        Files.delete(stage);
        syncIfFolder(target);
        if (created) {
            syncIfFolder(Objects.requireNonNull(target.getParent()));
        }
    }

    /**
     * Deletes the staged files of a failed run, and the target if this run created it. Deletes nothing once
     * {@link #complete} has begun to move files.
     */
    @Override
    public void close() throws IOException {
        if (!moving) {
            for (Path path : deepestFirst()) {
                Files.delete(path);
            }
            if (created) {
                Files.delete(target);
            }
        }
    }

    /**
     * Lists the staging directory and its contents, children before parents. It does not follow the symbolic link to an
     * existing database.
     */
    private List<Path> deepestFirst() throws IOException {
        try (Stream<Path> paths = Files.walk(stage)) {
            return paths.sorted(Comparator.reverseOrder()).toList();
        }
    }

    private static List<String> names(Path folder) throws IOException {
        try (Stream<Path> paths = Files.list(folder)) {
            return paths.map(path -> path.getFileName().toString()).sorted().toList();
        }
    }

    private static void syncIfFolder(Path path) throws IOException {
        if (Files.isDirectory(path) && !Windows.IS_HOST) { // Java cannot open a directory on Windows.
            try (FileChannel folder = FileChannel.open(path)) {
                folder.force(true);
            }
        }
    }
}
