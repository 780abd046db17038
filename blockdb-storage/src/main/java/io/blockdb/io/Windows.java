package io.blockdb.io;

import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Workarounds for file access on Windows, which use only the JDK. docs/internals/decisions/file-access.md gives the
 * reasons.
 */
public final class Windows {
    /** Whether this process runs on Windows. */
    public static final boolean IS_HOST = File.separatorChar == '\\';

    /**
     * The longest pause between retries. The exponential backoff starts at 1 ms, so all pauses together take two
     * seconds.
     */
    private static final long PAUSE_MILLIS_MAX = 1024;

    private Windows() {}

    /** A file operation that has no effect if Windows denies it, and so is safe to retry. */
    interface FileCall<T> {
        T run() throws IOException;
    }

    /**
     * Runs a file operation and, on Windows, retries it for about two seconds while the file may be in use. Readers and
     * virus scanners often hold a file open briefly.
     */
    static <T> T retrying(FileCall<T> call) throws IOException {
        boolean interrupted = false;
        try {
            for (long millis = 1; ; millis *= 2) {
                try {
                    return call.run();
                } catch (IOException e) {
                    if (!IS_HOST || !mayBeInUse(e) || millis > PAUSE_MILLIS_MAX) {
                        throw e;
                    }
                }
                interrupted |= Thread.interrupted();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Returns whether a failure may be a sharing violation. That can only be guessed, because it has no exception class
     * of its own, and its message is localised.
     */
    private static boolean mayBeInUse(IOException failure) {
        return failure instanceof AccessDeniedException || failure.getClass() == FileSystemException.class;
    }

    /**
     * Replaces a file's inherited ACL, so that only its owner and the current user have access. Does nothing on file
     * systems without ACLs, such as FAT.
     */
    static void restrictToOwner(Path file) throws IOException {
        if (!Files.getFileStore(file).supportsFileAttributeView(AclFileAttributeView.class)) {
            return;
        }
        AclFileAttributeView view = Files.getFileAttributeView(file, AclFileAttributeView.class);
        Set<UserPrincipal> allowed = new LinkedHashSet<>(Set.of(view.getOwner()));
        try {
            // Also allow the current user. After "Run as administrator", the owner is a group to which the user's other
            // programs do not belong.
            allowed.add(file.getFileSystem()
                    .getUserPrincipalLookupService()
                    .lookupPrincipalByName(System.getProperty("user.name")));
        } catch (UserPrincipalNotFoundException e) {
            // A service account cannot be looked up by this name, but it is the file's owner and so already has access.
        }
        view.setAcl(allowed.stream()
                .map(user -> AclEntry.newBuilder()
                        .setType(AclEntryType.ALLOW)
                        .setPrincipal(user)
                        .setPermissions(AclEntryPermission.values())
                        .build())
                .toList());
    }
}
