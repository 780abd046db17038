package io.blockdb.proof;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * An ASN.1 value in the Basic Encoding Rules (BER, X.690), and a cursor over the values nested in it. Parsing accepts
 * BER, because time-stamping authorities send indefinite lengths, long forms of short lengths, and constructed strings.
 * Encoding produces the Distinguished Encoding Rules (DER).
 *
 * <p>Threading: not thread-safe.
 */
final class BerValue {
    static final int BOOLEAN = 0x01;
    static final int INTEGER = 0x02;
    static final int OCTETS = 0x04;
    static final int NULL = 0x05;
    static final int OID = 0x06;
    static final int TIME = 0x18;
    static final int SEQUENCE = 0x30;
    static final int SET = 0x31;
    /** The tag of the context-specific, constructed field {@code [0]}. Add n for the field {@code [n]}. */
    static final int FIELD = 0xa0;

    private static final int CONSTRUCTED = 0x20;
    private static final int INDEFINITE = 0x80;
    private static final int DEPTH_MAX = 32;

    private final byte[] bytes;
    private final int depth;
    private final int begin;
    private final int body;
    private final int end;
    private int position;

    private BerValue(byte[] bytes, int depth, int begin, int body, int end) {
        this.bytes = bytes;
        this.depth = depth;
        this.begin = begin;
        this.body = body;
        this.end = end;
        this.position = body;
    }

    /** Parses bytes that consist of exactly one SEQUENCE, and returns a cursor over its elements. */
    static BerValue sequence(byte[] bytes) throws MalformedException {
        BerValue all = new BerValue(bytes, 0, 0, 0, bytes.length);
        BerValue only = all.next(SEQUENCE);
        all.end();
        return only;
    }

    /** Returns the DER encoding of a value with the given tag, whose content is the concatenation of {@code parts}. */
    static byte[] encode(int tag, byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        int digits = length < 0x80 ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
        out.write(digits == 0 ? length : 0x80 + digits);
        for (int i = digits - 1; i >= 0; i--) {
            out.write(length >>> (8 * i));
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    boolean hasNext() {
        return position < end;
    }

    /** Returns whether there is a next value with the given tag, without consuming it. */
    boolean at(int tag) {
        return hasNext() && (bytes[position] & 0xff) == tag;
    }

    /** Consumes and returns the next value, which must have the given tag. */
    BerValue next(int tag) throws MalformedException {
        if (!at(tag)) {
            throw new MalformedException("expected the tag 0x%02x at byte %s, found %s"
                    .formatted(tag, position, hasNext() ? "0x%02x".formatted(bytes[position]) : "the end"));
        }
        return next();
    }

    /** Consumes and returns the next value, whatever its tag. */
    BerValue next() throws MalformedException {
        int start = position;
        if (end - start < 2 || (bytes[start] & 0x1f) == 0x1f) {
            throw new MalformedException("expected a value at byte " + start);
        }
        if (depth == DEPTH_MAX) {
            throw new MalformedException("the value at byte " + start + " lies in " + DEPTH_MAX + " others");
        }
        int first = bytes[start + 1] & 0xff;
        int from = start + 2;
        if (first == INDEFINITE && (bytes[start] & CONSTRUCTED) != 0) {
            BerValue open = new BerValue(bytes, depth + 1, start, from, end);
            while (!open.at(0)) {
                open.next();
            }
            int last = open.position;
            if (end - last < 2 || bytes[last + 1] != 0) {
                throw new MalformedException("the value at byte " + start + " is cut off");
            }
            position = last + 2;
            return new BerValue(bytes, depth + 1, start, from, last);
        }
        long length = first;
        if (first >= 0x80) {
            int digits = first - 0x80;
            if (digits < 1 || digits > Integer.BYTES || digits > end - from) {
                throw new MalformedException("the length at byte " + (start + 1) + " cannot be read");
            }
            length = new BigInteger(1, bytes, from, digits).longValueExact();
            from += digits;
        }
        if (length > end - from) {
            throw new MalformedException("the value at byte " + start + " is cut off");
        }
        position = from + (int) length;
        return new BerValue(bytes, depth + 1, start, from, position);
    }

    /** Consumes an OCTET STRING and returns its bytes. The pieces of a constructed string are concatenated. */
    byte[] octets() throws MalformedException {
        if (!at(OCTETS | CONSTRUCTED)) {
            return next(OCTETS).content();
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (BerValue pieces = next(); pieces.hasNext(); ) {
            all.writeBytes(pieces.octets());
        }
        return all.toByteArray();
    }

    /**
     * Consumes and returns an optional BOOLEAN, or returns false if the next value has another type. DER omits the
     * default FALSE, but some encoders write it.
     */
    boolean flag() throws MalformedException {
        return at(BOOLEAN) && !Arrays.equals(next().content(), new byte[1]);
    }

    /** Skips the next value if it has the given tag. */
    void skip(int tag) throws MalformedException {
        if (at(tag)) {
            next();
        }
    }

    /** Consumes an OBJECT IDENTIFIER, and returns its content bytes in lower-case hex. */
    String oid() throws MalformedException {
        return HexFormat.of().formatHex(next(OID).content());
    }

    /** Consumes and returns an INTEGER. */
    BigInteger integer() throws MalformedException {
        int start = position;
        byte[] digits = next(INTEGER).content();
        if (digits.length == 0) {
            throw new MalformedException("the integer at byte " + start + " is empty");
        }
        return new BigInteger(digits);
    }

    /** Checks that all nested values have been consumed. */
    void end() throws MalformedException {
        if (hasNext()) {
            throw new MalformedException("expected nothing more at byte " + position);
        }
    }

    /** Returns a copy of this value's content, without the tag and length. */
    byte[] content() {
        return Arrays.copyOfRange(bytes, body, end);
    }

    /** Returns a copy of this value exactly as it was received, including the tag and length. */
    byte[] encoded() {
        return Arrays.copyOfRange(bytes, begin, (bytes[begin + 1] & 0xff) == INDEFINITE ? end + 2 : end);
    }

    /**
     * Re-encodes this value in DER under the given tag: lengths are definite and minimal, and the elements of sets are
     * sorted.
     */
    byte[] distinguished(int tag) throws MalformedException {
        if ((tag & CONSTRUCTED) == 0) {
            return encode(tag, content());
        }
        List<byte[]> parts = new ArrayList<>();
        for (BerValue inner = new BerValue(bytes, depth, begin, body, end); inner.hasNext(); ) {
            int kind = bytes[inner.position] & 0xff;
            parts.add(
                    kind == (OCTETS | CONSTRUCTED)
                            ? encode(OCTETS, inner.octets())
                            : inner.next().distinguished(kind));
        }
        if (tag == SET) {
            parts.sort(Arrays::compareUnsigned);
        }
        return encode(tag, parts.toArray(byte[][]::new));
    }
}
