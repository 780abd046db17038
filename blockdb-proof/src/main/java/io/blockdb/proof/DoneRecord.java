package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The record with which a participant ledger completes its part of a committed cross-shard transaction: the value of
 * its entry in {@code _tx} (LEDGER.md, section Shards).
 *
 * @param home the ledger that stores the transaction's {@link CommitRecord}
 * @param decision sequence of the commit record in the home ledger
 * @param prepared sequence of the entry in this ledger that completed the prepare step
 * @param entries the number of entries that the part wrote; they directly precede this record
 */
public record DoneRecord(LedgerId home, long decision, long prepared, int entries) {
    private static final Pattern VALUE = Pattern.compile("\\{\"outcome\":\"done\",\"home\":\"([0-9a-f]{32})\","
            + "\"decision\":([0-9]{1,16}),\"prepared\":([0-9]{1,16}),\"entries\":([0-9]{1,9})\\}");

    /**
     * Parses a value of {@code _tx}. Returns null unless the value is a done record in exactly the form that
     * {@link #encode} produces.
     */
    public static @Nullable DoneRecord parse(byte[] value) {
        Matcher fields = VALUE.matcher(new String(value, UTF_8));
        if (!fields.matches()) {
            return null;
        }
        DoneRecord parsed = new DoneRecord(
                LedgerId.parse(fields.group(1)),
                Long.parseLong(fields.group(2)),
                Long.parseLong(fields.group(3)),
                Integer.parseInt(fields.group(4)));
        return Arrays.equals(parsed.encode(), value) ? parsed : null;
    }

    /** Encodes this record as the JSON value of its entry in {@code _tx}. */
    public byte[] encode() {
        return ("{\"outcome\":\"done\",\"home\":\"" + home + "\",\"decision\":" + decision + ",\"prepared\":" + prepared
                        + ",\"entries\":" + entries + "}")
                .getBytes(UTF_8);
    }
}
