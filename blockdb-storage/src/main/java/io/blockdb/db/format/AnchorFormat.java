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
 * The format of an anchor, the file that remembers the newest signed checkpoint: {@code keys/ANCHOR}, and a second file
 * if {@code Options.anchorPath} names one.
 *
 * <p>It contains the signed note itself (LEDGER.md, section Ledger tree and checkpoint). So a lost anchor can be
 * replaced with the newest checkpoint that anybody has. If nothing was signed yet, it contains the text of the
 * checkpoint of the empty tree, without a signature:
 *
 * <pre>
 *   origin \n 0 \n base64(H("")) \n
 * </pre>
 *
 * <p>The file is written under a temporary name ({@code .tmp}), synced, renamed, and its directory synced, before any
 * caller gets the signature. So a torn file is never read. It needs no checksum, because it is signed. At most 64 KiB.
 *
 * <p>That is version 1. While a database signs again and again, the file has version 2, {@link AnchorSlots}.
 */
public final class AnchorFormat {
    /** Name of the file in the directory of the keys. */
    public static final String FILE_NAME = "ANCHOR";

    /** Ending of the temporary name. */
    public static final String TEMPORARY_ENDING = ".tmp";

    /** The most bytes that are read. */
    public static final int LENGTH_MAX = 64 << 10;

    private static final int READS_MAX = 5;

    private AnchorFormat() {}

    /**
     * The checkpoint in the anchor of the data directory, without checking its signature. Null if there is no anchor,
     * if it cannot be parsed, or if nothing was signed.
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
     * Reads the whole file. If a page is invalid, it reads again, because another thread or process may be writing it.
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

    /** The content of an anchor if nothing was signed yet. */
    public static byte[] nothingSigned(Origin origin) {
        return (origin + "\n0\n" + Base64.getEncoder().encodeToString(MerkleTree.EMPTY_ROOT.toBytes()) + "\n")
                .getBytes(StandardCharsets.UTF_8);
    }

    /** The content of an anchor after a checkpoint was signed. */
    public static byte[] signed(Checkpoint newest) {
        return newest.note().getBytes(StandardCharsets.UTF_8);
    }

    /** The note that counts in an anchor of either version. */
    public static byte[] note(byte[] file) throws MalformedException {
        return Collections.max(AnchorSlots.notes(file), Comparator.comparingLong(AnchorFormat::statedSize));
    }

    /** The number in the second line of a note, without parsing the rest; 0 if there is none. */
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
     * A parsed anchor.
     *
     * @param origin the origin of the ledger
     * @param newest the newest signed checkpoint, or null
     */
    public record AnchorContent(Origin origin, @Nullable Checkpoint newest) {}

    /**
     * Parses an anchor without checking its signature.
     *
     * @throws MalformedException if it is not an anchor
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
