package io.blockdb.proof.evidence;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import java.nio.ByteBuffer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A table's cumulative entry and key counts over the first blocks of a ledger, stored as a value in {@code _totals}
 * (LEDGER.md, section Totals). The difference between two totals proves how many writes a period has.
 *
 * @param blocks the number of blocks covered, counted from block 0
 * @param entries the number of the table's puts and deletes in those blocks
 * @param keys the number of distinct keys among those entries, including keys that were deleted, have expired or were
 *     erased
 * @param shard the shard number of the ledger; 0 without shards
 * @param shards the number of shards; 1 without shards. It is included so that one shard cannot pass for the whole
 *     database
 */
public record Totals(long blocks, long entries, long keys, long shard, long shards) {
    /** The system table that stores the totals. */
    public static final TableName TABLE = TableName.of("_totals");

    /**
     * The implicit totals after block 0, which has no client entries. They are never stored, and apply to every shard.
     */
    public static final Totals NONE = new Totals(1, 0, 0, 0, 1);

    private static final Pattern FORM =
            Pattern.compile("\\{\"version\":1,\"blocks\":N,\"entries\":N,\"keys\":N,\"shard\":N,\"shards\":N}"
                    .replace("N", "(0|[1-9][0-9]{0,15})"));

    /**
     * Creates totals, and validates their numbers.
     *
     * @throws IllegalArgumentException if a number is out of range, or there are more keys than entries
     */
    public Totals {
        if (((blocks | entries | keys) & ~EntryLeaf.NUMBER_MAX) != 0 || keys > entries) {
            throw new IllegalArgumentException(
                    "expected numbers from 0 to 2^53 - 1 and no more keys than entries, found " + blocks + " blocks, "
                            + entries + " entries and " + keys + " keys");
        }
        if (shard < 0 || shard >= shards || shards > ShardLayout.SHARDS_MAX) {
            throw new IllegalArgumentException("there is no shard " + shard + " of " + shards);
        }
    }

    /**
     * Returns the key in {@code _totals} for a table and a block count. The keys of one table are adjacent, and sort by
     * block count.
     */
    public static byte[] key(TableName table, long blocks) {
        byte[] name = table.toString().getBytes(UTF_8);
        return ByteBuffer.allocate(name.length + 1 + Long.BYTES)
                .put(name)
                .put((byte) 0)
                .putLong(blocks)
                .array();
    }

    /** Extracts the table name from a {@link #key}, without validating it. */
    public static String tableIn(byte[] key) {
        return new String(key, 0, Math.max(0, key.length - 1 - Long.BYTES), UTF_8);
    }

    /**
     * Parses totals from the value of an entry in {@code _totals}.
     *
     * @throws MalformedException unless the value has exactly the form that {@link #encode} produces
     */
    public static Totals parse(byte[] value) throws MalformedException {
        Matcher form = FORM.matcher(new String(value, ISO_8859_1));
        if (!form.matches()) {
            throw new MalformedException("the value has no totals of version 1; this program may be too old");
        }
        try {
            return new Totals(
                    Long.parseLong(form.group(1)),
                    Long.parseLong(form.group(2)),
                    Long.parseLong(form.group(3)),
                    Long.parseLong(form.group(4)),
                    Long.parseLong(form.group(5)));
        } catch (IllegalArgumentException e) {
            throw new MalformedException("the totals are not valid: " + e.getMessage());
        }
    }

    /** Encodes the totals as the JSON value of their entry in {@code _totals}. */
    public byte[] encode() {
        return ("{\"version\":1,\"blocks\":" + blocks + ",\"entries\":" + entries + ",\"keys\":" + keys + ",\"shard\":"
                        + shard + ",\"shards\":" + shards + "}")
                .getBytes(ISO_8859_1);
    }

    /** Returns the number of puts and deletes between the earlier totals {@code first} and these. */
    public long writesSince(Totals first) {
        return entries - first.entries;
    }

    /**
     * Returns the number of corrections between the earlier totals {@code first} and these. A correction is a write to
     * a key that already has an entry; every other write adds a new key.
     */
    public long correctionsSince(Totals first) {
        return writesSince(first) - (keys - first.keys);
    }
}
