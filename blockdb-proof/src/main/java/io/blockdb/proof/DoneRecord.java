package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The end of a part whose transaction was committed: its entry in {@code _tx} (LEDGER.md, section Shards).
 *
 * @param home the ledger that has the decision
 * @param decision sequence of the decision there
 * @param prepared sequence of the entry that opened the part
 * @param entries how many entries the part has written; they stand directly before this one
 */
public record DoneRecord(LedgerId home, long decision, long prepared, int entries) {
    private static final Pattern VALUE = Pattern.compile("\\{\"outcome\":\"done\",\"home\":\"([0-9a-f]{32})\","
            + "\"decision\":([0-9]{1,16}),\"prepared\":([0-9]{1,16}),\"entries\":([0-9]{1,9})\\}");

    /** Parses a value of {@code _tx}. Returns null unless it is such an end, byte for byte. */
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

    /** The value of the entry. */
    public byte[] encode() {
        return ("{\"outcome\":\"done\",\"home\":\"" + home + "\",\"decision\":" + decision + ",\"prepared\":" + prepared
                        + ",\"entries\":" + entries + "}")
                .getBytes(UTF_8);
    }
}
