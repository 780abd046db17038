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
 * The place in a packed file of a value that has its own frame. The slot has the checksum, the salt and the value, and
 * no other byte of the file depends on them. So an erasure overwrites only the slot.
 *
 * @param offset of the value's frame in the segment
 * @param length of that frame
 * @param rawLength of the value, as its entry says
 * @param at where the slot begins, counted from the first slot of its chunk
 * @param storedLength of the slot; 0 if the value was erased before the file was written
 */
@SuppressWarnings("ByteBufferBackingArray") // Each buffer wraps a whole array.
record ValueSlot(long offset, int length, int rawLength, boolean salted, int at, int storedLength) {
    /** Stored on disk, never renumber. No state is 0, so a lost sector does not look like an erasure. */
    private static final byte AS_IT_WAS = 1;

    private static final byte ERASED = 2;
    private static final byte DEFLATED = 3;
    private static final byte SEVEN_BITS = 4;

    /**
     * Without a dictionary, Deflate saves little more than an eighth of a text this short, and its tables take long to
     * build.
     */
    private static final int SHORT_TEXT_MAX = 255;

    private static final int STATE = 4;
    private static final int SALT = 5;

    /** Appends the slot for the checked frame of a value, which {@code frame} has at {@code from}. */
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

    /** Returns the state of the slot. */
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
        return Deflate.compress(deflater, used, frame.array(), at, length, out) ? DEFLATED : AS_IT_WAS;
    }

    long end() {
        return offset + length;
    }

    private int saltLength() {
        return salted ? EntryLeaf.SALT_LENGTH : 0;
    }

    /** Whether the lengths fit together. The other methods rely on that. */
    boolean isPossible() {
        int room = length - Frames.VALUE_HEAD_LENGTH - saltLength();
        int value = storedLength - SALT - saltLength();
        return room >= 0 && (storedLength == 0 ? salted : value >= 0 && value <= room);
    }

    ValueSlot movedTo(int newAt, int newLength) {
        return new ValueSlot(offset, length, rawLength, salted, newAt, newLength);
    }

    /** The bytes of the slot after an erasure. */
    byte[] erased() {
        byte[] erased = new byte[storedLength];
        if (storedLength > 0) {
            erased[STATE] = ERASED;
        }
        return erased;
    }

    /** Whether the slot, which {@code stored} has at {@code from}, is erased completely. */
    boolean isErased(byte[] stored, int from) {
        return storedLength == 0
                || (salted
                        && stored[from + STATE] == ERASED
                        && Arrays.equals(erased(), 0, storedLength, stored, from, from + storedLength));
    }

    /**
     * The frame of the value, from the slot that {@code stored} has at {@code from}.
     *
     * @param inflater null to create one only if this value needs it
     * @throws CorruptionException if the slot is damaged, or half erased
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
        } else if (state == AS_IT_WAS) {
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
