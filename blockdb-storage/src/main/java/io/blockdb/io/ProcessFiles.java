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

/** The files that a process has open, as Linux shows them to its user and to root. None of them is opened here. */
final class ProcessFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessFiles.class);

    private ProcessFiles() {}

    /** See {@link FileSystem#isOpenForWriting}. */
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
            // The name comes first, because a look at a stranger's file may hang on a network disk.
            boolean same = target.endsWith(file.getFileName() + " (deleted)")
                    ? Files.isSameFile(target.resolveSibling("."), file.resolveSibling("."))
                    : target.endsWith(file.getFileName()) && Files.isSameFile(descriptor, file);
            // The mode of the link is that of the descriptor.
            return same
                    && Files.getPosixFilePermissions(descriptor, LinkOption.NOFOLLOW_LINKS)
                            .contains(PosixFilePermission.OWNER_WRITE);
        } catch (NoSuchFileException closedOrDeleted) {
            return false;
        }
    }
}
