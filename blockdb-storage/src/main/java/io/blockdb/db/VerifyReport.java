package io.blockdb.db;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.base.Utf8;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The result of verifying a database. {@link #valid} says whether it is intact.
 *
 * @param blocks the number of blocks that were read and found intact
 * @param entries the number of entries that were verified in those blocks; 0 with {@link VerifyScope#quick}
 * @param bytes the number of bytes read from the ledger and the index
 * @param micros the duration of the verification, in microseconds
 * @param direct whether all data was read with direct I/O, bypassing the operating system's page cache. False if the
 *     file system is in memory, or does not support direct I/O
 * @param failures the corruption that was found, in the ledger first and then in derived files; empty if there is none
 * @param failuresOmitted the number of further failures that are not listed
 * @param notes other remarks, one sentence each, such as what could not be verified and why
 */
public record VerifyReport(
        long blocks,
        long entries,
        long bytes,
        long micros,
        boolean direct,
        List<Failure> failures,
        long failuresOmitted,
        List<String> notes) {
    /** Extracts the expected and the actual value from a failure's reason, if it states them. */
    private static final Pattern EXPECTED_FOUND =
            Pattern.compile("expected (.+?), found (.+?)(?: \\(.*\\))?$", Pattern.DOTALL);

    private static final int KEY_SHOWN = 64;

    /**
     * One instance of corruption, with its location.
     *
     * @param file the corrupt file, relative to the data directory
     * @param offset the byte offset of the corrupt structure in the file
     * @param height the height of the affected block, or of the first block that is not known to be intact; -1 if no
     *     block is affected
     * @param sequence the sequence of the corrupt entry, or -1 if the failure is not specific to one entry
     * @param table the entry's table, or null
     * @param key the entry's key, or null. The array is not copied
     * @param expected the expected value, or null if only {@code reason} describes the failure
     * @param found the actual value, or null if only {@code reason} describes the failure
     * @param reason the full description, in one sentence
     */
    public record Failure(
            String file,
            long offset,
            long height,
            long sequence,
            @Nullable TableName table,
            byte @Nullable [] key,
            @Nullable String expected,
            @Nullable String found,
            String reason) {
        /**
         * Creates a failure that is not specific to one entry. The expected and actual values are extracted from
         * {@code reason}.
         */
        public Failure(String file, long offset, long height, String reason) {
            this(file, offset, height, -1, null, null, regexGroup(reason, 1), regexGroup(reason, 2), reason);
        }

        /** Creates a failure for a corrupt entry, with the file, offset and reason of the given exception. */
        public Failure(
                CorruptionException damage,
                long height,
                long sequence,
                @Nullable TableName table,
                byte @Nullable [] key) {
            this(
                    damage.file(),
                    damage.offset(),
                    height,
                    sequence,
                    table,
                    key,
                    regexGroup(damage.reason(), 1),
                    regexGroup(damage.reason(), 2),
                    damage.reason());
        }

        private static @Nullable String regexGroup(String reason, int group) {
            Matcher matcher = EXPECTED_FOUND.matcher(reason);
            return matcher.find() ? matcher.group(group) : null;
        }

        @Override
        public String toString() {
            StringBuilder text = new StringBuilder(file).append(" @").append(offset);
            String separator = " (";
            if (height >= 0) {
                text.append(separator).append("height ").append(height);
                separator = ", ";
            }
            if (sequence >= 0) {
                text.append(separator).append("sequence ").append(sequence);
                separator = ", ";
            }
            if (table != null) {
                text.append(separator).append("table ").append(table);
                separator = ", ";
            }
            if (key != null) {
                text.append(separator).append("key ").append(shown(key));
                separator = ", ";
            }
            return text.append(separator.equals(", ") ? "): " : ": ")
                    .append(reason)
                    .toString();
        }

        private static String shown(byte[] key) {
            String text = Utf8.decode(key);
            if (text != null) {
                return text.length() <= KEY_SHOWN ? text : text.substring(0, KEY_SHOWN) + "...";
            }
            String hex = HexFormat.of().formatHex(key, 0, Math.min(key.length, KEY_SHOWN / 2));
            return "0x" + hex + (key.length > KEY_SHOWN / 2 ? "..." : "");
        }
    }

    /** Returns whether the verification found no corruption. */
    public boolean valid() {
        return failures.isEmpty();
    }
}
