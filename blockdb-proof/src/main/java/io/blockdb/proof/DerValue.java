package io.blockdb.proof;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * One value of ASN.1 in the distinguished encoding (X.690), and a cursor over the values in it. Lengths must be definite
 * and as short as possible.
 *
 * <p>Threading: one thread at a time.
 */
final class DerValue {
    static final int BOOLEAN = 0x01;
    static final int INTEGER = 0x02;
    static final int OCTETS = 0x04;
    static final int NULL = 0x05;
    static final int OID = 0x06;
    static final int TIME = 0x18;
    static final int SEQUENCE = 0x30;
    static final int SET = 0x31;
    /** The constructed value {@code [0]}; add n for {@code [n]}. */
    static final int FIELD = 0xa0;

    private final byte[] bytes;
    private final int begin;
    private final int body;
    private final int end;
    private int position;

    private DerValue(byte[] bytes, int begin, int body, int end) {
        this.bytes = bytes;
        this.begin = begin;
        this.body = body;
        this.end = end;
        this.position = body;
    }

    /** The one sequence that the bytes are. */
    static DerValue sequence(byte[] bytes) throws MalformedException {
        DerValue all = new DerValue(bytes, 0, 0, bytes.length);
        DerValue only = all.next(SEQUENCE);
        all.end();
        return only;
    }

    /** Encodes a value of fewer than 128 bytes. */
    static byte[] encode(int tag, byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        out.write(Arrays.stream(parts).mapToInt(part -> part.length).sum());
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    boolean hasNext() {
        return position < end;
    }

    /** Whether the next value has this tag. */
    boolean at(int tag) {
        return hasNext() && (bytes[position] & 0xff) == tag;
    }

    /** The next value, which must have this tag. */
    DerValue next(int tag) throws MalformedException {
        if (!at(tag)) {
            throw new MalformedException("expected the tag 0x%02x at byte %s, found %s"
                    .formatted(tag, position, hasNext() ? "0x%02x".formatted(bytes[position]) : "the end"));
        }
        return next();
    }

    /** The next value, whatever it is. */
    DerValue next() throws MalformedException {
        int start = position;
        if (end - start < 2 || (bytes[start] & 0x1f) == 0x1f) {
            throw new MalformedException("expected a value at byte " + start);
        }
        int length = bytes[start + 1] & 0xff;
        int from = start + 2;
        if (length >= 0x80) {
            int digits = length - 0x80;
            boolean readable = digits >= 1 && digits <= 3 && digits <= end - from && bytes[from] != 0;
            length = readable ? new BigInteger(1, bytes, from, digits).intValueExact() : 0;
            if (length < 0x80) {
                throw new MalformedException("the length at byte " + (start + 1) + " is not in its shortest form");
            }
            from += digits;
        }
        if (length > end - from) {
            throw new MalformedException("the value at byte " + start + " is cut off");
        }
        position = from + length;
        return new DerValue(bytes, start, from, position);
    }

    /** Passes over an optional value. */
    void skip(int tag) throws MalformedException {
        if (at(tag)) {
            next();
        }
    }

    /** The next value, an object identifier, as the hex digits of its content. */
    String oid() throws MalformedException {
        return HexFormat.of().formatHex(next(OID).content());
    }

    /** The next value, an integer. */
    BigInteger integer() throws MalformedException {
        int start = position;
        byte[] digits = next(INTEGER).content();
        if (digits.length == 0 || new BigInteger(digits).toByteArray().length != digits.length) {
            throw new MalformedException("the integer at byte " + start + " is not in its shortest form");
        }
        return new BigInteger(digits);
    }

    /** Fails if a value is left. */
    void end() throws MalformedException {
        if (hasNext()) {
            throw new MalformedException("expected nothing more at byte " + position);
        }
    }

    /** The bytes after tag and length. */
    byte[] content() {
        return Arrays.copyOfRange(bytes, body, end);
    }

    /** The bytes with tag and length. */
    byte[] encoded() {
        return Arrays.copyOfRange(bytes, begin, end);
    }
}
