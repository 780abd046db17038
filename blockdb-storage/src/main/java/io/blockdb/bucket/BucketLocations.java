package io.blockdb.bucket;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Decides whether two locations denote the same bucket, so that an operator is never advised to delete a backup that is
 * in use under another name. A location is the result of {@link Bucket#location}. Releases up to 0.6.0 store
 * {@link Bucket#url} instead, so that is accepted too.
 *
 * <p>Thread-safe. Comparing two different paths accesses the file system.
 */
public final class BucketLocations {
    /** Separates the URL from the endpoint in the location of an S3 bucket. */
    static final String ENDPOINT = "?endpoint=";

    /** The most symbolic links that are followed in a path. Linux has the same limit before it reports a loop. */
    private static final int LINKS_MAX = 40;

    public enum Relation {
        SAME,
        DIFFERENT,
        /**
         * The locations may or may not be the same: two endpoints can be names of one server, and a directory can be
         * inaccessible.
         */
        UNKNOWN
    }

    private BucketLocations() {}

    public static boolean areSame(String one, String other) {
        return !one.isEmpty() && !other.isEmpty() && compare(one, other) == Relation.SAME;
    }

    /** Compares a location with that of a bucket that is in use. Neither string may be empty. */
    public static Relation compare(String location, String inUse) {
        if (location.equals(inUse)) {
            return Relation.SAME;
        }
        if (!Buckets.isUrl(location) && !Buckets.isUrl(inUse)) {
            return compareDirectories(location, inUse);
        }
        if (!withoutEndpoint(location).equals(withoutEndpoint(inUse))) {
            return Relation.DIFFERENT;
        }
        return location.contains(ENDPOINT) && inUse.contains(ENDPOINT) ? Relation.UNKNOWN : Relation.SAME;
    }

    private static Relation compareDirectories(String location, String inUse) {
        try {
            Path one = realPath(Path.of(location));
            Path other = realPath(Path.of(inUse));
            if (one.equals(other)) {
                return Relation.SAME;
            }
            if (Files.notExists(one) && Files.exists(other)) {
                return Relation.DIFFERENT;
            }
            // A bind mount gives one directory two real paths.
            return Files.isSameFile(one, other) ? Relation.SAME : Relation.DIFFERENT;
        } catch (IOException | InvalidPathException e) {
            return Relation.UNKNOWN;
        }
    }

    /**
     * Returns whether the location {@code inner} may lie inside {@code outer}, so that deleting everything at
     * {@code outer} would also delete the objects at {@code inner}.
     */
    public static boolean mayContain(String outer, String inner) {
        if (Buckets.isUrl(outer) || Buckets.isUrl(inner)) {
            return withoutEndpoint(inner).startsWith(withoutEndpoint(outer) + "/");
        }
        try {
            Path parent = realPath(Path.of(inner)).getParent();
            for (; parent != null; parent = parent.getParent()) {
                if (areSame(outer, parent.toString())) {
                    return true;
                }
            }
            return false;
        } catch (InvalidPathException e) {
            return false;
        }
    }

    private static String withoutEndpoint(String location) {
        int endpoint = location.indexOf(ENDPOINT);
        return endpoint < 0 ? location : location.substring(0, endpoint);
    }

    /**
     * Resolves symbolic links like {@link Path#toRealPath}, but also accepts a path that does not exist, because its
     * disk may be unmounted.
     */
    static Path realPath(Path path) {
        return realPath(path.toAbsolutePath(), LINKS_MAX);
    }

    private static Path realPath(Path path, int linksLeft) {
        try {
            return path.toRealPath();
        } catch (IOException unresolved) {
            Path parent = path.getParent();
            Path resolved = parent == null ? path : realPath(parent, linksLeft).resolve(path.getFileName());
            try {
                return linksLeft > 0 && Files.isSymbolicLink(resolved)
                        ? realPath(resolved.resolveSibling(Files.readSymbolicLink(resolved)), linksLeft - 1)
                        : resolved.normalize();
            } catch (IOException unreadableLink) {
                return resolved.normalize();
            }
        }
    }
}
