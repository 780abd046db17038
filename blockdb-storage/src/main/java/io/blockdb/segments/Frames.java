package io.blockdb.segments;

import io.blockdb.base.ByteReader;
import io.blockdb.base.CorruptionException;
import io.blockdb.proof.BlockHeader;
import java.util.zip.CRC32C;

/**
 * The field offsets within a segment's header and frames, which a compressed segment must reproduce. The package
 * {@code ledger} defines those formats. The constants are duplicated here because they are part of the compressed
 * format, which must not change when a later release writes other frames.
 */
final class Frames {
    static final int SEGMENT_HEADER_LENGTH = 96;
    static final int SEGMENT_NONCE = 24;
    static final int SEGMENT_HEIGHT = 32;
    static final int SEGMENT_SEQUENCE = 40;
    static final int SEGMENT_LEDGER_ID = 80;

    // ---- Constants and field offsets of a full frame
    static final int MAGIC = 0x42444246;
    static final int VERSION = 1;
    static final int DURABLE_BLOCKS = 32;
    static final int POSITION = 40;
    static final int FLAGS = 78;
    static final int VALUE_COUNT = 80;
    static final int SMALL_STORED_LENGTH = 88;
    static final int SMALL_RAW_LENGTH = 92;
    static final int INLINE_VALUE_LIMIT = 96;
    static final int VALUE_AREA_LENGTH = 100;
    static final int HEAD_LENGTH = 104;
    static final int VALUE_OFFSETS = HEAD_LENGTH + BlockHeader.LENGTH;

    // ---- The first byte of a short frame, before the entry's kind is added
    static final int SHORT_MARKER = 0xb0;

    // ---- Field offsets in an entry's leaf data
    static final int LEAF_KIND = 1;
    static final int LEAF_SALT_LENGTH = 2;
    static final int LEAF_AUTHOR_LENGTH = 4;
    static final int LEAF_TABLE_LENGTH = 6;
    static final int LEAF_KEY_LENGTH = 8;
    static final int LEAF_VALUE_LENGTH = 12;
    static final int LEAF_EXPIRES_AT = 16;
    static final int LEAF_AUTHOR = 24;

    // ---- Field offsets and states of a value frame
    static final int VALUE_STORED_LENGTH = 4;
    static final int VALUE_RAW_LENGTH = 8;
    static final int VALUE_STATE = 12;
    static final int VALUE_COMPRESSION = 13;
    static final int VALUE_SALT_LENGTH = 14;
    static final int VALUE_HEAD_LENGTH = 16;
    static final byte VALUE_PRESENT = 1;
    static final byte VALUE_ERASED = 2;

    private Frames() {}

    static int crc(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }

    /**
     * Creates a {@link CorruptionException} for a part of a compressed file, without a location. {@link PackedFile}
     * adds the file name and offset.
     */
    static CorruptionException damage(String reason) {
        return new CorruptionException("", 0, 0, reason);
    }

    static void checkCrc(String what, int expected, int found) throws CorruptionException {
        if (expected != found) {
            throw damage(what + " checksum mismatch: expected %08x, found %08x".formatted(expected, found));
        }
    }

    static ByteReader reader(byte[] bytes) {
        return new ByteReader("", 0, bytes, 0, bytes.length);
    }
}
