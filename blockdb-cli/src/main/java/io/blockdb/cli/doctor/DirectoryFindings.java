package io.blockdb.cli.doctor;

import io.blockdb.cli.output.ErrorReport;
import io.blockdb.io.DirectoryMode;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The {@code doctor} checks of the data directory that do not open the database: free space, file system, permissions,
 * sizes and quarantined files.
 */
final class DirectoryFindings {
    private static final String SECTION = "directory";
    private static final long FREE_BYTES_MIN = 1L << 30;
    private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");
    private static final Set<String> REMOTE = Set.of("nfs", "nfs4", "cifs", "smb3", "9p", "fuse.sshfs");

    private final Path directory;
    private final List<Finding> findings = new ArrayList<>();

    private DirectoryFindings(Path directory) {
        this.directory = directory;
    }

    /** Runs the checks on a data directory, which need not exist, and returns their findings. */
    static List<Finding> all(Path directory) {
        DirectoryFindings of = new DirectoryFindings(directory);
        of.checkLocation();
        of.quarantine();
        return of.findings;
    }

    private void add(String name, String text) {
        findings.add(Finding.ok(SECTION, name, text));
    }

    private void checkLocation() {
        Path existing = directory.toAbsolutePath().normalize();
        add("data directory", existing.toString());
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        try {
            FileStore store = Files.getFileStore(existing);
            space("disk", store);
            fileSystem("file system", store, existing);
            ledgerVolume();
        } catch (IOException e) {
            findings.add(Finding.problem(
                    SECTION, "file system", ErrorReport.text(e), "check that the disk is mounted and readable"));
        }
        if (!Files.isDirectory(directory)) {
            return;
        }
        if (!Files.isReadable(directory)) {
            findings.add(Finding.problem(
                    SECTION, "rights", "cannot be read", "run as the user who owns it, or change its permissions"));
        } else if (!Files.isWritable(directory)) {
            findings.add(Finding.warning(
                    SECTION,
                    "rights",
                    "can be read, but not written",
                    "no action is needed if read-only access is intended"));
        } else if (!DirectoryMode.isOpenToAll(directory)) {
            add("rights", "can be read and written");
        }
        if (DirectoryMode.isOpenToAll(directory)) {
            findings.add(Finding.warning(
                    SECTION,
                    "rights",
                    "every local user can read all values and password hashes",
                    "run: " + DirectoryMode.remedy(directory)));
        }
        try {
            DirectorySizes sizes = DirectorySizes.of(directory);
            add("sizes", "ledger " + Sizes.format(sizes.ledger()) + ", index " + Sizes.format(sizes.index()));
        } catch (IOException e) {
            findings.add(Finding.problem(SECTION, "sizes", ErrorReport.text(e), "check that the disk is readable"));
        }
    }

    private void ledgerVolume() throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        Path ledger = directory.resolve("ledger");
        if (Files.isSymbolicLink(ledger)) {
            Path target = Files.readSymbolicLink(ledger);
            findings.add(Finding.warning(
                    SECTION,
                    "ledger/",
                    "is a symbolic link to " + target + ", so a copy of the data directory would write to this ledger",
                    "mount the volume at ledger/ instead"));
        }
        if (Files.isDirectory(ledger) && !Files.getFileStore(ledger).equals(Files.getFileStore(directory))) {
            FileStore store = Files.getFileStore(ledger);
            space("ledger's disk", store);
            fileSystem("its file system", store, ledger);
        }
    }

    private void space(String name, FileStore store) throws IOException {
        findings.add(space(name, store.getUsableSpace(), store.getTotalSpace()));
    }

    /** Returns the finding about a volume's free space, which is a warning below 1 GiB. The sizes are in bytes. */
    static Finding space(String name, long usable, long total) {
        String text = Sizes.format(usable) + " free of " + Sizes.format(total);
        if (usable >= FREE_BYTES_MIN) {
            return Finding.ok(SECTION, name, text);
        }
        String advice = total <= FREE_BYTES_MIN ? "use a larger volume" : "free some space";
        return Finding.warning(SECTION, name, text, advice + ": writes are rejected before the disk is full");
    }

    private void fileSystem(String name, FileStore store, Path existing) throws IOException {
        String type = store.type();
        String options = mountOptions(existing);
        String text = type + (options == null ? "" : ", mounted " + options);
        List<String> set = List.of((options == null ? "" : options).split("[, ]"));
        if (IN_MEMORY.contains(type)) {
            findings.add(
                    Finding.warning(SECTION, name, text, "use a disk if the data must survive a power" + " failure"));
        } else if (REMOTE.contains(type)) {
            findings.add(Finding.warning(
                    SECTION, name, text, "use a local disk: locks and syncs over a network are not reliable"));
        } else if (set.contains("nobarrier") || set.contains("barrier=0")) {
            findings.add(Finding.problem(
                    SECTION, name, text, "mount with barriers: without them a sync does not reach the disk"));
        } else if (set.contains("data=writeback")) {
            findings.add(Finding.warning(
                    SECTION, name, text, "mount with data=ordered: after a crash new files may contain stale data"));
        } else {
            add(name, text);
        }
    }

    /**
     * Returns the mount options of the file system that contains a path, or null if they are unavailable. Uses the
     * longest mount point in /proc/self/mountinfo that is a prefix of the path.
     */
    private static @Nullable String mountOptions(Path path) {
        String best = null;
        int longest = -1;
        try {
            String real = path.toRealPath().toString();
            for (String line : Files.readAllLines(Path.of("/proc/self/mountinfo"), StandardCharsets.UTF_8)) {
                String[] fields = line.split(" ");
                String point = fields[4].replace("\\040", " ");
                boolean holds = point.equals("/") || real.equals(point) || real.startsWith(point + "/");
                if (holds && point.length() >= longest) {
                    longest = point.length();
                    best = fields[5] + " " + fields[fields.length - 1];
                }
            }
            return best;
        } catch (IOException e) {
            return null; // not available on this system
        }
    }

    /**
     * Reports the contents of {@code quarantine/}: a file for each torn write that recovery truncated from the ledger,
     * and a directory for each repair with the files that it replaced.
     */
    private void quarantine() {
        Path quarantine = directory.resolve("quarantine");
        if (!Files.isDirectory(quarantine)) {
            return;
        }
        long truncated = 0;
        long repairs = 0;
        try (DirectoryStream<Path> children = Files.newDirectoryStream(quarantine)) {
            for (Path child : children) {
                if (Files.isDirectory(child)) {
                    repairs++;
                } else {
                    truncated++;
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            findings.add(Finding.warning(SECTION, "quarantine", ErrorReport.text(e), "change its permissions"));
            return;
        }
        if (truncated > 0) {
            findings.add(Finding.warning(
                    SECTION,
                    "quarantine",
                    CountFormat.format(truncated, "file")
                            + " truncated from the end of the ledger by crash recovery (torn writes)",
                    "this is expected after a power failure; otherwise keep the files and investigate why"
                            + " the process stopped"));
        }
        if (repairs > 0) {
            add(
                    "quarantine",
                    "files that " + CountFormat.format(repairs, "repair")
                            + " replaced, with a REPORT.json that gives the reason; they can be deleted");
        } else if (truncated == 0) {
            add("quarantine", "empty");
        }
    }
}
