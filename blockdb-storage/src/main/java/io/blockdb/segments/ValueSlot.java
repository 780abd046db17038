package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.proof.EntryLeaf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Describes a <i>slot</i>, the part of a compressed segment file that stores one value frame. A slot contains a
 * checksum, a state byte, the salt and the value. No other byte of the file depends on these, so an erasure overwrites
 * only the slot.
 *
 * @param offset the offset of the value's frame in the original segment
 * @param length the length of that frame in bytes
 * @param rawLength the uncompressed length of the value, as its entry states
 * @param at the position of the slot, relative to the first slot of its chunk
 * @param storedLength the length of the slot in bytes; 0 if the value was erased before the file was written
 */
@SuppressWarnings("ByteBufferBackingArray") // Each ByteBuffer here wraps a whole array.
record ValueSlot(long offset, int length, int rawLength, boolean salted, int at, int storedLength) {
    /**
     * The slot state for a value that is stored exactly as in its frame. This and the following states are part of the
     * file format, so they must never change. No state is 0, so that a zeroed disk sector is not mistaken for an
     * erasure.
     */
    private static final byte UNCHANGED = 1;

    private static final byte ERASED = 2;
    private static final byte DEFLATED = 3;
    private static final byte SEVEN_BITS = 4;

    /**
     * The maximum length in bytes of a salted ASCII value that is packed into 7 bits per character instead of being
     * deflated. Without a dictionary, Deflate saves little more than an eighth on such short text, and is slow to build
     * its tables.
     */
    private static final int SHORT_TEXT_MAX = 255;

    private static final int STATE = 4;
    private static final int SALT = 5;

    /**
     * Encodes the verified value frame at index {@code from} of {@code frame} as a slot, appends the slot to
     * {@code out}, and returns its description. Appends nothing for an erased value.
     */
    static ValueSlot pack(
            ByteBuffer frame, int from, int length, long offset, Deflater deflater, byte[] dictionary, ByteWriter out) {
        int start = out.size();
        int saltLength = frame.get(from + Frames.VALUE_SALT_LENGTH);
        if (frame.get(from + Frames.VALUE_STATE) != Frames.VALUE_ERASED) {
            int salt = from + Frames.VALUE_HEAD_LENGTH;
            out.zeros(SALT).bytes(frame.array(), salt, saltLength);
            byte state = appendValue(frame, from, deflater, dictionary, out);
            out.array()[start + STATE] = state;
            out.setI32(start, Frames.crc(out.array(), start + STATE, out.size()) ^ (int) offset);
        }
        return new ValueSlot(
                offset,
                length,
                frame.getInt(from + Frames.VALUE_RAW_LENGTH),
                saltLength > 0,
                start,
                out.size() - start);
    }

    /**
     * Appends a value to {@code out} as 7-bit text, as a Deflate stream or unchanged, and returns the slot state that
     * identifies the chosen encoding.
     */
    private static byte appendValue(ByteBuffer frame, int from, Deflater deflater, byte[] dictionary, ByteWriter out) {
        int saltLength = frame.get(from + Frames.VALUE_SALT_LENGTH);
        int at = from + Frames.VALUE_HEAD_LENGTH + saltLength;
        int length = frame.getInt(from + Frames.VALUE_STORED_LENGTH);
        if (saltLength > 0
                && length <= SHORT_TEXT_MAX
                && frame.get(from + Frames.VALUE_COMPRESSION) == 0
                && SevenBits.isAscii(frame.array(), at, length)) {
            SevenBits.pack(frame.array(), at, length, out);
            return SEVEN_BITS;
        }
        byte[] used = saltLength > 0 ? Deflate.NO_DICTIONARY : dictionary;
        return Deflate.compress(deflater, used, frame.array(), at, length, out) ? DEFLATED : UNCHANGED;
    }

    long end() {
        return offset + length;
    }

    private int saltLength() {
        return salted ? EntryLeaf.SALT_LENGTH : 0;
    }

    /**
     * Returns whether the lengths of the slot, the value frame and the salt are consistent. The other methods assume
     * that they are.
     */
    boolean isPossible() {
        int valueLengthMax = length - Frames.VALUE_HEAD_LENGTH - saltLength();
        int value = storedLength - SALT - saltLength();
        return valueLengthMax >= 0 && (storedLength == 0 ? salted : value >= 0 && value <= valueLengthMax);
    }

    ValueSlot movedTo(int newAt, int newLength) {
        return new ValueSlot(offset, length, rawLength, salted, newAt, newLength);
    }

    /** Returns the bytes with which an erasure overwrites this slot: zeros, except for the state byte. */
    byte[] erased() {
        byte[] erased = new byte[storedLength];
        if (storedLength > 0) {
            erased[STATE] = ERASED;
        }
        return erased;
    }

    /** Returns whether this slot, whose bytes begin at index {@code from} of {@code stored}, is completely erased. */
    boolean isErased(byte[] stored, int from) {
        return storedLength == 0
                || (salted
                        && stored[from + STATE] == ERASED
                        && Arrays.equals(erased(), 0, storedLength, stored, from, from + storedLength));
    }

    /**
     * Reconstructs the value's frame from this slot, whose bytes begin at index {@code from} of {@code stored}.
     *
     * @param inflater an inflater to reuse, or null to create one only if this value needs it
     * @throws CorruptionException if the slot is corrupt or only partly erased
     */
    byte[] unpack(byte[] stored, int from, @Nullable Inflater inflater, byte[] dictionary) throws CorruptionException {
        ByteBuffer frame = ByteBuffer.allocate(length);
        frame.putInt(Frames.VALUE_RAW_LENGTH, rawLength).put(Frames.VALUE_SALT_LENGTH, (byte) saltLength());
        if (isErased(stored, from)) {
            return frame.put(Frames.VALUE_STATE, Frames.VALUE_ERASED).array();
        }
        ByteBuffer slot = ByteBuffer.wrap(stored, from, storedLength);
        Frames.checkCrc("value", slot.getInt(), Frames.crc(stored, from + STATE, from + storedLength) ^ (int) offset);
        byte state = slot.get();
        slot.get(frame.array(), Frames.VALUE_HEAD_LENGTH, saltLength());
        int valueAt = Frames.VALUE_HEAD_LENGTH + saltLength();
        int valueLength = -1;
        if (state == DEFLATED) {
            Inflater used = inflater != null ? inflater : new Inflater(true);
            try {
                valueLength =
                        Deflate.expand(used, salted ? Deflate.NO_DICTIONARY : dictionary, slot, frame.array(), valueAt);
            } finally {
                if (inflater == null) {
                    used.end();
                }
            }
        } else if (state == SEVEN_BITS
                && rawLength <= length - valueAt
                && slot.remaining() == SevenBits.packedLength(rawLength)) {
            valueLength = rawLength;
            SevenBits.unpack(stored, slot.position(), frame.array(), valueAt, valueLength);
        } else if (state == UNCHANGED) {
            valueLength = slot.remaining();
            slot.get(frame.array(), valueAt, valueLength);
        }
        if (valueLength < 0) {
            throw Frames.damage("a value does not decompress");
        }
        frame.putInt(Frames.VALUE_STORED_LENGTH, valueLength).put(Frames.VALUE_STATE, Frames.VALUE_PRESENT);
        frame.put(Frames.VALUE_COMPRESSION, (byte) (valueLength == rawLength ? 0 : 1));
        return frame.putInt(0, Frames.crc(frame.array(), Integer.BYTES, valueAt + valueLength))
                .array();
    }
}
