package io.blockdb.anchors;

import java.util.Base64;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The record that an anchor has accepted a checkpoint, with any evidence that it returned.
 *
 * @param kind the type of anchor
 * @param anchor the anchor's name, without white space
 * @param address 16 hex digits of a hash of the anchor's address. If the address changes, earlier acceptances no longer
 *     count for the anchor
 * @param time when the checkpoint was accepted, in microseconds since the Unix epoch by the server's clock
 * @param encoded the {@link #evidence} in base64
 */
public record AnchorAcceptance(Kind kind, String anchor, String address, long time, String encoded) {
    private static final Pattern NAME = Pattern.compile("[^\\p{Z}\\p{C}]{1,255}");
    private static final Pattern ADDRESS = Pattern.compile("[0-9a-f]{16}");

    /** The types of anchor, and the evidence that each returns. */
    public enum Kind {
        /** An S3 bucket with Object Lock. It returns no evidence, because the stored object is the evidence. */
        BUCKET,
        /** A time-stamping authority. The evidence is its RFC 3161 response. */
        STAMP,
        /** A witness. The evidence is its cosignature lines in UTF-8, each ending in a line feed. */
        WITNESS,
        /** A webhook. It returns no evidence, because the receiver keeps the checkpoint. */
        WEBHOOK;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if the name, the address hash or the base64 is malformed
     */
    public AnchorAcceptance {
        if (!NAME.matcher(anchor).matches() || !ADDRESS.matcher(address).matches()) {
            throw new IllegalArgumentException("the name or the address of an anchor has the wrong form");
        }
        byte[] unused = Base64.getDecoder().decode(encoded);
    }

    /**
     * Returns the anchor's response, in the form that {@link Kind} describes. It is empty for a bucket or a webhook.
     */
    public byte[] evidence() {
        return Base64.getDecoder().decode(encoded);
    }
}
