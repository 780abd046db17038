package io.blockdb.io;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inspects a process's open files through Linux's {@code /proc}, which works for the same user and for root. It opens
 * none of those files.
 */
final class ProcessFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessFiles.class);

    private ProcessFiles() {}

    /**
     * Returns whether {@code /proc} shows that a process has {@code file} open for writing, even if the file has since
     * been deleted. Returns false if that cannot be determined.
     */
    static boolean isOpenForWriting(Path file, long process) {
        if (Windows.IS_HOST) {
            return false;
        }
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/" + process + "/fd"))) {
            for (Path descriptor : descriptors) {
                if (writesTo(descriptor, file)) {
                    return true;
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.debug("the open files of process {} are unknown: {}", process, e.toString());
        }
        return false;
    }

    private static boolean writesTo(Path descriptor, Path file) throws IOException {
        try {
            Path target = Files.readSymbolicLink(descriptor);
            // Compare names first, because a stat of an unrelated file may hang on a network file system.
            boolean same = target.endsWith(file.getFileName() + " (deleted)")
                    ? Files.isSameFile(target.resolveSibling("."), file.resolveSibling("."))
                    : target.endsWith(file.getFileName()) && Files.isSameFile(descriptor, file);
            // The permissions of the link in /proc reflect the descriptor's access mode.
            return same
                    && Files.getPosixFilePermissions(descriptor, LinkOption.NOFOLLOW_LINKS)
                            .contains(PosixFilePermission.OWNER_WRITE);
        } catch (NoSuchFileException closedOrDeleted) {
            return false;
        }
    }
}
