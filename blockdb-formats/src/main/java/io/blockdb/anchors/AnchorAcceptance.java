package io.blockdb.anchors;

import java.util.Base64;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * An anchor has accepted a checkpoint.
 *
 * @param kind what the anchor is
 * @param anchor its name, without white space
 * @param address 16 hex digits of the hash of its address. An anchor at another address has accepted nothing yet
 * @param time when it accepted, in microseconds by the server's clock
 * @param encoded its {@link #evidence} in base64
 */
public record AnchorAcceptance(Kind kind, String anchor, String address, long time, String encoded) {
    private static final Pattern NAME = Pattern.compile("[^\\p{Z}\\p{C}]{1,255}");
    private static final Pattern ADDRESS = Pattern.compile("[0-9a-f]{16}");

    /** The kinds of anchors, and the evidence that each gives. */
    public enum Kind {
        /** A locked bucket. It keeps the evidence itself. */
        BUCKET,
        /** A time-stamping authority. The evidence is its response as RFC 3161 defines it. */
        STAMP,
        /** A witness. The evidence is its signature lines in UTF-8, each with its line feed. */
        WITNESS,
        /** A web hook. It keeps the evidence itself. */
        WEBHOOK;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** @throws IllegalArgumentException if a component has another form */
    public AnchorAcceptance {
        if (!NAME.matcher(anchor).matches() || !ADDRESS.matcher(address).matches()) {
            throw new IllegalArgumentException("the name or the address of an anchor has the wrong form");
        }
        byte[] unused = Base64.getDecoder().decode(encoded);
    }

    /** What the anchor has answered; empty if it gives no evidence. */
    public byte[] evidence() {
        return Base64.getDecoder().decode(encoded);
    }
}
