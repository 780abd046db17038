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
 * What a table has ever had in the first blocks of a ledger. It is a value in {@code _totals} (LEDGER.md, section
 * Totals).
 *
 * @param blocks the number of these blocks
 * @param entries the number of the table's puts and deletes in them
 * @param keys how many different keys these have. A key counts also if it was deleted, has expired or was erased
 * @param shard the shard of the ledger; 0 without shards
 * @param shards the number of shards; 1 without shards. Otherwise one shard could pass for the whole database
 */
public record Totals(long blocks, long entries, long keys, long shard, long shards) {
    /** The table of totals. */
    public static final TableName TABLE = TableName.of("_totals");

    /** What needs no entry: block 0 has no entry of a client. It stands for any shard. */
    public static final Totals NONE = new Totals(1, 0, 0, 0, 1);

    private static final Pattern FORM =
            Pattern.compile("\\{\"version\":1,\"blocks\":N,\"entries\":N,\"keys\":N,\"shard\":N,\"shards\":N}"
                    .replace("N", "(0|[1-9][0-9]{0,15})"));

    /** @throws IllegalArgumentException if a number is out of range */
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

    /** The key of the entry. The keys of one table are neighbours, in the order of their blocks. */
    public static byte[] key(TableName table, long blocks) {
        byte[] name = table.toString().getBytes(UTF_8);
        return ByteBuffer.allocate(name.length + 1 + Long.BYTES)
                .put(name)
                .put((byte) 0)
                .putLong(blocks)
                .array();
    }

    /** The name of the table in a {@link #key}. It is not checked. */
    public static String tableIn(byte[] key) {
        return new String(key, 0, Math.max(0, key.length - 1 - Long.BYTES), UTF_8);
    }

    /**
     * Parses the value of an entry.
     *
     * @throws MalformedException unless it has totals, byte for byte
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

    /** The value of the entry. */
    public byte[] encode() {
        return ("{\"version\":1,\"blocks\":" + blocks + ",\"entries\":" + entries + ",\"keys\":" + keys + ",\"shard\":"
                        + shard + ",\"shards\":" + shards + "}")
                .getBytes(ISO_8859_1);
    }

    /** The number of writes between earlier totals and these. */
    public long writesSince(Totals first) {
        return entries - first.entries;
    }

    /** How many of those writes have an earlier entry of their key. Each other one has brought a new key. */
    public long correctionsSince(Totals first) {
        return writesSince(first) - (keys - first.keys);
    }
}
