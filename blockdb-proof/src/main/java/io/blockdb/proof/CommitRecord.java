package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import java.util.Arrays;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The commit record of a transaction in a sharded cluster, which decides its two-phase commit (LEDGER.md, section
 * Shards). It is the value of the transaction's entry in {@code _tx} of the coordinating ledger, called the home
 * ledger.
 *
 * @param entries the number of entries that the transaction wrote in the home ledger; they directly precede the commit
 *     record
 * @param digest Merkle root of the leaf data of those entries
 * @param parts the transaction's prepared parts in the other ledgers
 */
public record CommitRecord(int entries, Hash digest, List<Part> parts) {
    private static final String ENTRIES = "\"entries\":([0-9]{1,9}),\"digest\":\"([0-9a-f]{64})\"";
    private static final Pattern HEAD = Pattern.compile("\\{\"outcome\":\"committed\"," + ENTRIES);
    private static final Pattern PART =
            Pattern.compile("\"ledger\":\"([0-9a-f]{32})\",\"prepared\":([0-9]{1,16})," + ENTRIES);

    /**
     * The part of a transaction that is prepared in a participant ledger, that is, in a ledger other than the one that
     * stores the commit record.
     *
     * @param ledger the participant's ledger
     * @param prepared sequence of the entry in that ledger that completed the prepare step
     * @param entries the number of entries that the part writes; 0 if it only reads
     * @param digest Merkle root of the leaf data of those entries
     */
    public record Part(LedgerId ledger, long prepared, int entries, Hash digest) {}

    /** Creates a commit record with an immutable copy of the list. */
    public CommitRecord {
        parts = List.copyOf(parts);
    }

    /**
     * Parses a value of {@code _tx}. Returns null unless the value is a commit record in exactly the form that
     * {@link #encode} produces.
     */
    public static @Nullable CommitRecord parse(byte[] value) {
        String text = new String(value, UTF_8);
        Matcher head = HEAD.matcher(text);
        if (!head.lookingAt()) {
            return null;
        }
        List<Part> parts = PART.matcher(text)
                .results()
                .map(part -> new Part(
                        LedgerId.parse(part.group(1)),
                        Long.parseLong(part.group(2)),
                        Integer.parseInt(part.group(3)),
                        Hash.parse(part.group(4))))
                .toList();
        CommitRecord parsed = new CommitRecord(Integer.parseInt(head.group(1)), Hash.parse(head.group(2)), parts);
        return Arrays.equals(parsed.encode(), value) ? parsed : null;
    }

    /** Encodes this record as the JSON value of its entry in {@code _tx}. */
    public byte[] encode() {
        StringJoiner text =
                new StringJoiner(",", "{\"outcome\":\"committed\"," + fields(entries, digest) + ",\"parts\":[", "]}");
        for (Part part : parts) {
            text.add("{\"ledger\":\"" + part.ledger + "\",\"prepared\":" + part.prepared + ","
                    + fields(part.entries, part.digest) + "}");
        }
        return text.toString().getBytes(UTF_8);
    }

    private static String fields(int entries, Hash digest) {
        return "\"entries\":" + entries + ",\"digest\":\"" + digest + "\"";
    }
}
