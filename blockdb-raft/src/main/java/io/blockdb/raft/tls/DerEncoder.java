package io.blockdb.raft.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.util.HexFormat;

/** Encodes the few ASN.1 DER types that a member's X.509 certificate needs. */
final class DerEncoder {
    static final int INTEGER = 0x02;
    static final int BIT_STRING = 0x03;
    static final int UTF8_STRING = 0x0c;
    static final int GENERALIZED_TIME = 0x18;
    static final int SEQUENCE = 0x30;
    static final int SET = 0x31;

    private static final byte[] COMMON_NAME = hex("0603550403");

    private DerEncoder() {}

    static byte[] value(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream(length + 4);
        out.write(tag);
        if (length >= 1 << 8) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length >= 1 << 7) {
            out.write(0x81);
        }
        out.write(length);
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }

    /** Encodes a distinguished name that consists only of a common name. */
    static byte[] name(String commonName) {
        return value(
                SEQUENCE, value(SET, value(SEQUENCE, COMMON_NAME, value(UTF8_STRING, commonName.getBytes(UTF_8)))));
    }

    static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }
}
