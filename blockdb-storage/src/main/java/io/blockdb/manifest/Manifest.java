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
    /** The name of the manifest file in the index directory. */
    public static final String FILE_NAME = "MANIFEST";

    /**
     * The name under which a new manifest is written before it is renamed. If a crash leaves this file behind, it can
     * be deleted.
     */
    public static final String TEMPORARY_NAME = FILE_NAME + ".tmp";

    private Manifest() {}

    /**
     * Reads the manifest.
     *
     * @return the version in the manifest, or null if there is no manifest
     * @throws CorruptionException if the file is corrupt or truncated
     * @throws UnsupportedFormatException if the file's format version is not supported, or it is not a manifest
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

    /** Reads the manifest, bypassing the operating system's cache if possible. Returns null if there is none. */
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
     * Atomically replaces the manifest. When this returns, the new manifest is durable. If it throws, a later open may
     * find the old manifest or the new one, so the files of both must be kept.
     *
     * <p>Before the call, the listed SSTables, their directory entries, and the ledger up to
     * {@link IndexVersion#reached} must be synced. After it, files that are no longer listed can be deleted.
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
