package io.blockdb.db.format;

import io.blockdb.proof.MalformedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Version 2 of the anchor file, which is overwritten in place. It has two slots, each of two 4 KiB pages. A new
 * checkpoint note is written to both pages of the slot with the older note. Readers use the note with the largest tree
 * size. A page has this layout:
 * <pre>
 *    0  u32  CRC32C of the rest of the page
 *    4  8    magic "BDBANC\r\n"
 *   12  u32  version, 2
 *   16  u32  length of the note, at most 492
 *   20       the note, then zeros
 * </pre>
 *
 * <p>Only the first sector of a page ever changes, so each slot still has a valid page after a crash. A slot without a
 * valid page is corrupt. It may have held the newest note, so the whole file is then invalid.
 */
public final class AnchorSlots {
    private static final int PAGE = 4 << 10;
    private static final int SECTOR = 512;
    private static final int PAGES = 4;
    private static final int VERSION = 2;
    private static final int NOTE_AT = 20;
    private static final long MAGIC =
            ByteBuffer.wrap("BDBANC\r\n".getBytes(StandardCharsets.US_ASCII)).getLong();

    /** The length of a version 2 anchor file, in bytes. */
    public static final int LENGTH = PAGES * PAGE;

    /** The length of one slot, in bytes. */
    public static final int SLOT_LENGTH = 2 * PAGE;

    /** The maximum length of a checkpoint note, in bytes. A note with a single signature needs half of this. */
    public static final int NOTE_MAX = SECTOR - NOTE_AT;

    private AnchorSlots() {}

    /**
     * Encodes a checkpoint note into every page of a slot, or of a whole file.
     *
     * @param length {@link #SLOT_LENGTH} or {@link #LENGTH}
     */
    public static byte[] encode(byte[] note, int length) {
        ByteBuffer pages = ByteBuffer.allocate(length);
        for (int at = 0; at < length; at += PAGE) {
            pages.position(at + Integer.BYTES)
                    .putLong(MAGIC)
                    .putInt(VERSION)
                    .putInt(note.length)
                    .put(note);
            pages.putInt(at, checksum(pages.array(), at));
        }
        return pages.array();
    }

    /**
     * Returns whether an anchor file has version 2. A version 1 file of the same length is text, and so has no zero
     * byte.
     */
    private static boolean hasSlots(byte[] file) {
        return file.length == LENGTH && IntStream.range(0, LENGTH).anyMatch(at -> file[at] == 0);
    }

    /**
     * Returns the notes in all valid pages of a version 2 anchor file, or the single note of a version 1 file.
     *
     * @throws MalformedException if the file is truncated, or a slot has no valid page
     */
    static List<byte[]> notes(byte[] file) throws MalformedException {
        if (file.length != LENGTH
                && file.length >= NOTE_AT
                && ByteBuffer.wrap(file).getLong(Integer.BYTES) == MAGIC) {
            throw new MalformedException("it has " + file.length + " bytes, expected " + LENGTH);
        }
        if (!hasSlots(file)) {
            return List.of(file);
        }
        List<byte[]> notes = new ArrayList<>();
        for (int page = 0; page < PAGES; page++) {
            byte[] note = noteIn(file, page);
            if (note == null && noteIn(file, page ^ 1) == null) {
                throw new MalformedException(
                        "both pages of slot " + page / 2 + " are damaged, or have a version other than " + VERSION);
            }
            if (note != null) {
                notes.add(note);
            }
        }
        return Collections.unmodifiableList(notes);
    }

    /** Returns the numbers of the pages that are corrupt or partly written. The list is empty for a version 1 file. */
    public static List<Integer> invalidPages(byte[] file) {
        return IntStream.range(0, hasSlots(file) ? PAGES : 0)
                .filter(page -> noteIn(file, page) == null)
                .boxed()
                .toList();
    }

    private static byte @Nullable [] noteIn(byte[] file, int page) {
        int at = page * PAGE;
        ByteBuffer in = ByteBuffer.wrap(file, at, PAGE);
        boolean valid = in.getInt() == checksum(file, at) && in.getLong() == MAGIC && in.getInt() == VERSION;
        int length = valid ? in.getInt() : -1;
        return length < 0 || length > NOTE_MAX ? null : Arrays.copyOfRange(file, at + NOTE_AT, at + NOTE_AT + length);
    }

    private static int checksum(byte[] file, int pageAt) {
        CRC32C crc = new CRC32C();
        crc.update(file, pageAt + Integer.BYTES, PAGE - Integer.BYTES);
        return (int) crc.getValue();
    }
}
