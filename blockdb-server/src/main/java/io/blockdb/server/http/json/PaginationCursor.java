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
 * The position at which a listing continues. Its text is opaque to clients, and does not expire, because the ledger is
 * never rewritten.
 *
 * @param ledger the ledger's id in hex
 * @param height the newest block when the listing began, so that all pages show the same state; -1: not used
 * @param sequence the sequence number to continue from, or 0
 * @param key the key to continue from
 */
public record PaginationCursor(String ledger, long height, long sequence, byte[] key) {
    private static final int VERSION = 1;

    /** The cursor as text for the client. */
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

    /** The cursor of a history. One byte in place of the key marks the order with the newest revision first. */
    public static PaginationCursor ofHistory(String ledger, long next, boolean reverse) {
        return new PaginationCursor(ledger, -1, next, new byte[reverse ? 1 : 0]);
    }

    /**
     * The sequence number at which the history of a key continues.
     *
     * @throws HttpProblem if the cursor belongs to another kind of listing, or to the other order
     */
    public long nextRevision(boolean reverse) {
        if (!equals(ofHistory(ledger, sequence, reverse))) {
            throw bad();
        }
        return sequence;
    }

    /**
     * Where a listing continues.
     *
     * @param cut the moment at which it began
     * @param position the key or the position to continue from
     * @param expiry as {@code ReadPoint.expiryCode}
     */
    public record DecodedCursor(Cut cut, byte[] position, long expiry) {}

    /** The text of the cursor of a listing. The cut of several ledgers stands in front of it. */
    public static String text(String ledger, Cut cut, byte[] position, long expiry) {
        return cut.heights().size() == 1
                ? new PaginationCursor(ledger, cut.height(0), expiry, position).text()
                : cut + "~" + new PaginationCursor(ledger, 0, expiry, position).text();
    }

    /**
     * Parses the cursor of a listing.
     *
     * @param ledger id of the first ledger, in hex
     * @throws HttpProblem if it is not the cursor of a listing of so many ledgers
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

    /** The refusal of a cursor that does not fit. */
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
