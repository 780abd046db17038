package io.blockdb.manifest;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The file that lists the live SSTables: {@code MANIFEST} in the index directory, which contains one complete
 * {@link IndexVersion}. Each edit replaces it atomically, so a crash leaves the old version or the new one.
 *
 * <p>Threading: {@link #write} by one thread at a time; {@link #read} at any time.
 */
public final class Manifest {
    /** Name of the file. */
    public static final String FILE_NAME = "MANIFEST";

    /** Name of the file while it is written. If a crash leaves it behind, it can be deleted. */
    public static final String TEMPORARY_NAME = FILE_NAME + ".tmp";

    private Manifest() {}

    /**
     * Reads the manifest.
     *
     * @return null if there is none
     * @throws CorruptionException if it is damaged or truncated
     * @throws UnsupportedFormatException if its version is not supported, or it is not a manifest
     */
    public static @Nullable IndexVersion read(FileSystem fileSystem, Path indexDirectory) throws IOException {
        Path path = indexDirectory.resolve(FILE_NAME);
        if (!fileSystem.exists(path)) {
            return null;
        }
        try (ReadableFile file = fileSystem.openForReading(path)) {
            return read(file);
        }
    }

    /** Like {@link #read}, but bypasses the system's cache if possible. */
    public static @Nullable IndexVersion readUncached(FileSystem fileSystem, Path indexDirectory) throws IOException {
        Path path = indexDirectory.resolve(FILE_NAME);
        if (!fileSystem.exists(path)) {
            return null;
        }
        try (ReadableFile file = fileSystem.openUncached(path)) {
            return read(file);
        }
    }

    private static IndexVersion read(ReadableFile file) throws IOException {
        long size = file.size();
        if (size > ManifestFormat.MAX_LENGTH) {
            throw new CorruptionException(
                    ManifestFormat.DISPLAY_NAME,
                    0,
                    size,
                    "has " + size + " bytes, but the limit is " + ManifestFormat.MAX_LENGTH);
        }
        byte[] bytes = new byte[(int) size];
        int length = file.read(0, bytes, 0, bytes.length);
        if (length < bytes.length) {
            throw new CorruptionException(
                    ManifestFormat.DISPLAY_NAME, length, 0, "the file ends here, expected " + size + " bytes");
        }
        return ManifestFormat.decode(bytes);
    }

    /**
     * Replaces the manifest. When this returns, the new one is durable. If it throws, either of the two may be found
     * later, and files that only one of them names must not be deleted.
     *
     * <p>Before the call, the named SSTables, their directory entries, and the ledger up to
     * {@link IndexVersion#reached} must be synced. After it, files that are no longer named can be deleted.
     */
    public static void write(FileSystem fileSystem, Path indexDirectory, IndexVersion version) throws IOException {
        ByteWriter bytes = ManifestFormat.encode(version);
        if (bytes.size() > ManifestFormat.MAX_LENGTH) {
            throw new IOException(ManifestFormat.DISPLAY_NAME + ": would have " + bytes.size()
                    + " bytes, but the limit is " + ManifestFormat.MAX_LENGTH);
        }
        AtomicFileWriter.write(fileSystem, indexDirectory, FILE_NAME, TEMPORARY_NAME, bytes.array(), bytes.size());
    }
}
