package io.blockdb.db.format;

import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.Origin;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The format of the anchor file, which stores the newest signed checkpoint. It is {@code keys/ANCHOR}, with a second
 * copy if {@code Options.anchorPath} names one.
 *
 * <p>In version 1, the file contains the checkpoint's signed note (LEDGER.md, section Ledger tree and checkpoint), so a
 * lost anchor can be replaced with the newest checkpoint that anybody has. Before anything is signed, it contains the
 * unsigned checkpoint of the empty tree:
 * <pre>
 *   origin \n 0 \n base64(H("")) \n
 * </pre>
 *
 * <p>Before any caller gets the signature, the file is written under a temporary name ({@code .tmp}), synced and
 * renamed, and its directory is synced. A torn write is therefore never read. The signature makes a checksum
 * unnecessary. The file has at most 64 KiB.
 *
 * <p>While a database signs repeatedly, the file has version 2, which is overwritten in place; see {@link AnchorSlots}.
 */
public final class AnchorFormat {
    /** The name of the anchor file in {@code keys/}. */
    public static final String FILE_NAME = "ANCHOR";

    /** The suffix of the anchor file's name while it is being replaced. */
    public static final String TEMPORARY_ENDING = ".tmp";

    /** The maximum size of an anchor file, in bytes. */
    public static final int LENGTH_MAX = 64 << 10;

    private static final int READS_MAX = 5;

    private AnchorFormat() {}

    /**
     * Returns the checkpoint in the anchor file of a {@code keys} directory, without checking its signature. Returns
     * null if the file is missing or unparsable, or if nothing was signed yet.
     */
    public static @Nullable Checkpoint readUnverified(FileSystem fileSystem, Path keys) throws IOException {
        Path path = keys.resolve(FILE_NAME);
        if (!fileSystem.exists(path)) {
            return null;
        }
        try {
            return parse(read(fileSystem, path)).newest();
        } catch (MalformedException e) {
            return null;
        }
    }

    /**
     * Reads a whole anchor file. If a page is invalid, the read is retried a few times, because another thread or
     * process may be overwriting it.
     *
     * @throws MalformedException if the file is too long to be an anchor
     */
    public static byte[] read(FileSystem fileSystem, Path path) throws IOException, MalformedException {
        byte[] bytes = readOnce(fileSystem, path);
        for (int reads = 1;
                reads < READS_MAX && !AnchorSlots.invalidPages(bytes).isEmpty();
                reads++) {
            bytes = readOnce(fileSystem, path);
        }
        return bytes;
    }

    private static byte[] readOnce(FileSystem fileSystem, Path path) throws IOException, MalformedException {
        try (ReadableFile file = fileSystem.openUncached(path)) {
            long size = file.size();
            if (size > LENGTH_MAX) {
                throw new MalformedException("it has " + size + " bytes, at most " + LENGTH_MAX + " are read");
            }
            byte[] bytes = new byte[(int) size];
            file.read(0, bytes, 0, bytes.length);
            return bytes;
        }
    }

    /** Returns the content of the anchor file for a ledger that has signed nothing yet. */
    public static byte[] nothingSigned(Origin origin) {
        return (origin + "\n0\n" + Base64.getEncoder().encodeToString(MerkleTree.EMPTY_ROOT.toBytes()) + "\n")
                .getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the content of a version 1 anchor file for a signed checkpoint. */
    public static byte[] signed(Checkpoint newest) {
        return newest.note().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Returns the newest checkpoint note in an anchor file of either version, which is the one with the largest tree
     * size.
     */
    public static byte[] note(byte[] file) throws MalformedException {
        return Collections.max(AnchorSlots.notes(file), Comparator.comparingLong(AnchorFormat::statedSize));
    }

    /**
     * Returns the tree size in the second line of a checkpoint note, without parsing the other lines. Returns 0 if that
     * line has no number.
     */
    public static long statedSize(byte[] bytes) {
        int at = 0;
        while (at < bytes.length && bytes[at] != '\n') {
            at++;
        }
        long size = 0;
        for (at++; at < bytes.length && bytes[at] >= '0' && bytes[at] <= '9' && size <= EntryLeaf.NUMBER_MAX; at++) {
            size = 10 * size + bytes[at] - '0';
        }
        return size;
    }

    /**
     * A parsed anchor file.
     *
     * @param origin the origin (name) of the ledger
     * @param newest the newest signed checkpoint, or null if nothing was signed yet
     */
    public record AnchorContent(Origin origin, @Nullable Checkpoint newest) {}

    /**
     * Parses an anchor file of either version, without checking its signature.
     *
     * @throws MalformedException if the bytes are not an anchor
     */
    public static AnchorContent parse(byte[] file) throws MalformedException {
        byte[] bytes = note(file);
        String text = new String(bytes, StandardCharsets.UTF_8);
        int firstLine = text.indexOf('\n');
        if (firstLine > 0 && text.startsWith("\n0\n", firstLine)) {
            Origin origin = Origin.parse(text.substring(0, firstLine));
            if (Arrays.equals(bytes, nothingSigned(origin))) {
                return new AnchorContent(origin, null);
            }
        }
        Checkpoint checkpoint = Checkpoint.parse(bytes);
        return new AnchorContent(checkpoint.origin(), checkpoint);
    }
}
