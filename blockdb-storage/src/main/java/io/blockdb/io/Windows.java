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

/** What files need on Windows only. It uses only the JDK. docs/internals/decisions/file-access.md has the reasons. */
public final class Windows {
    /** Whether this process runs on Windows. */
    public static final boolean IS_HOST = File.separatorChar == '\\';

    /** The pauses double from 1 ms, so together they take two seconds. */
    private static final long PAUSE_MILLIS_MAX = 1024;

    private Windows() {}

    /** An operation that changes nothing if it is refused. */
    interface FileCall<T> {
        T run() throws IOException;
    }

    /** Repeats an operation that Windows refuses. Readers and virus scanners often have a file open for a moment. */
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

    /** A sharing violation has no class of its own, and its message is in the user's language. */
    private static boolean mayBeInUse(IOException failure) {
        return failure instanceof AccessDeniedException || failure.getClass() == FileSystemException.class;
    }

    /** Replaces the rights that a file has inherited: only its owner and this user keep access. FAT has no rights. */
    static void restrictToOwner(Path file) throws IOException {
        if (!Files.getFileStore(file).supportsFileAttributeView(AclFileAttributeView.class)) {
            return;
        }
        AclFileAttributeView view = Files.getFileAttributeView(file, AclFileAttributeView.class);
        Set<UserPrincipal> allowed = new LinkedHashSet<>(Set.of(view.getOwner()));
        try {
            // After "Run as administrator", the owner is a group that the user's other programs are not in.
            allowed.add(file.getFileSystem()
                    .getUserPrincipalLookupService()
                    .lookupPrincipalByName(System.getProperty("user.name")));
        } catch (UserPrincipalNotFoundException e) {
            // The account of a service has no such name. It is the owner.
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
