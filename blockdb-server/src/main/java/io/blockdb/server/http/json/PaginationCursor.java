package io.blockdb.server.http.json;

import io.blockdb.server.net.InputSanitizer;
import io.blockdb.service.Cut;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;

/**
 * The position at which a paginated result continues. Its string form is opaque to clients, and never expires, because
 * the ledger is append-only.
 *
 * @param ledger the ledger's id in hex
 * @param height the height of the newest block when the first page was read, so that all pages show the same snapshot.
 *     It is 0 in a transaction and across several shards, and -1 for a history. A list of erasures stores the shard
 *     here
 * @param sequence the sequence number to continue from. Scans and searches store their {@code ReadPoint.expiryCode}
 *     here
 * @param key the key or search position to continue from
 */
public record PaginationCursor(String ledger, long height, long sequence, byte[] key) {
    private static final int VERSION = 1;

    /** Encodes this cursor as a base64url string for the client. */
    public String text() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(VERSION);
            out.writeUTF(ledger);
            out.writeLong(height);
            out.writeLong(sequence);
            out.writeInt(key.length);
            out.write(key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    /**
     * Parses a cursor.
     *
     * @param ledger id of the server's ledger, in hex
     * @throws HttpProblem if the text is not a cursor, or belongs to another ledger
     */
    public static PaginationCursor parse(String text, String ledger) {
        try (DataInputStream in = new DataInputStream(
                new ByteArrayInputStream(Base64.getUrlDecoder().decode(text)))) {
            if (in.readByte() != VERSION) {
                throw bad();
            }
            String id = in.readUTF();
            long height = in.readLong();
            long sequence = in.readLong();
            int length = in.readInt();
            byte[] key = in.readAllBytes();
            if (key.length != length || height < -1 || sequence < 0) {
                throw bad();
            }
            if (!id.equals(ledger)) {
                throw HttpProblem.invalid("the cursor belongs to ledger " + InputSanitizer.text(id)
                        + ", but this server keeps " + ledger);
            }
            return new PaginationCursor(id, height, sequence, key);
        } catch (IOException | IllegalArgumentException e) {
            throw bad();
        }
    }

    /**
     * Creates the cursor for a key's history. Its key field only marks the order: one byte for newest first, and none
     * for oldest first.
     */
    public static PaginationCursor ofHistory(String ledger, long next, boolean reverse) {
        return new PaginationCursor(ledger, -1, next, new byte[reverse ? 1 : 0]);
    }

    /**
     * Returns the sequence number at which a key's history continues.
     *
     * @throws HttpProblem if this is not a history cursor, or is for the opposite order
     */
    public long nextRevision(boolean reverse) {
        if (!equals(ofHistory(ledger, sequence, reverse))) {
            throw bad();
        }
        return sequence;
    }

    /**
     * The decoded cursor of a scan or search.
     *
     * @param cut the snapshot at which the first page was read
     * @param position the key or search position to continue from
     * @param expiry the time at which expiry is evaluated, encoded by {@code ReadPoint.expiryCode}
     */
    public record DecodedCursor(Cut cut, byte[] position, long expiry) {}

    /**
     * Encodes the cursor of a scan or search. With several shards, the string begins with the cross-shard snapshot and
     * a tilde.
     */
    public static String text(String ledger, Cut cut, byte[] position, long expiry) {
        return cut.heights().size() == 1
                ? new PaginationCursor(ledger, cut.height(0), expiry, position).text()
                : cut + "~" + new PaginationCursor(ledger, 0, expiry, position).text();
    }

    /**
     * Decodes the cursor of a scan or search.
     *
     * @param ledger the id of the first ledger, in hex
     * @param ledgers the number of ledgers that the request reads
     * @throws HttpProblem if the cursor is malformed, or is for another ledger or number of ledgers
     */
    public static DecodedCursor resume(String text, String ledger, int ledgers) {
        int end = text.indexOf('~');
        PaginationCursor cursor = parse(text.substring(end + 1), ledger);
        Cut cut = Cut.parse(end < 0 ? Long.toString(cursor.height) : text.substring(0, end), ledgers);
        if (cut == null) {
            throw bad();
        }
        return new DecodedCursor(cut, cursor.key, cursor.sequence);
    }

    /** Returns the 400 error for a cursor that is malformed, or does not match the request or the data. */
    public static HttpProblem bad() {
        return HttpProblem.invalid(
                "this cursor was not issued for this listing, or the server has lost the data it refers to"
                        + " (an older backup was restored): start again without a cursor");
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PaginationCursor cursor && cursor.text().equals(text());
    }

    @Override
    public int hashCode() {
        return text().hashCode();
    }
}
