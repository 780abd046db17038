package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Merkle root over all entries of a table that has state proofs enabled. It is stored as a value in {@code _state}
 * (LEDGER.md, section State proofs).
 *
 * @param blocks the number of blocks that the root covers
 * @param entries the number of entries that the table has in those blocks
 * @param shard the shard number of the ledger; 0 without shards
 * @param shards the number of shards; 1 without shards
 * @param hash the hash over all runs, the Merkle search trees that hold the table's entries
 */
public record StateRoot(long blocks, long entries, long shard, long shards, Hash hash) {
    /** The system table that stores the roots, keyed by table name. */
    public static final TableName TABLE = TableName.of("_state");

    static final String NUMBER = "(0|[1-9][0-9]{0,15})";

    private static final Pattern FORM = Pattern.compile("\\{\"version\":1,\"blocks\":" + NUMBER + ",\"entries\":"
            + NUMBER + ",\"shard\":" + NUMBER + ",\"shards\":" + NUMBER + ",\"root\":\"([0-9a-f]{64})\"}");

    /**
     * Creates a root, and validates its numbers.
     *
     * @throws IllegalArgumentException if a number is not 0 to 2^53 - 1, or {@code shard} is not below {@code shards}
     */
    public StateRoot {
        if (((blocks | entries | shard | shards) & ~EntryLeaf.NUMBER_MAX) != 0 || shard >= shards) {
            throw new IllegalArgumentException("expected numbers from 0 to 2^53 - 1 and a shard below the number of"
                    + " shards, found " + blocks + " blocks, " + entries + " entries, shard " + shard + " of "
                    + shards);
        }
    }

    /**
     * Parses a root from the value of an entry in {@code _state}.
     *
     * @throws MalformedException unless the value has exactly the form that {@link #encode} produces
     */
    public static StateRoot parse(byte[] value) throws MalformedException {
        Matcher form = FORM.matcher(new String(value, ISO_8859_1));
        if (!form.matches()) {
            throw new MalformedException("the value is not a root of version 1; this program may be too old");
        }
        try {
            return new StateRoot(
                    Long.parseLong(form.group(1)),
                    Long.parseLong(form.group(2)),
                    Long.parseLong(form.group(3)),
                    Long.parseLong(form.group(4)),
                    Hash.parse(form.group(5)));
        } catch (IllegalArgumentException e) {
            throw new MalformedException("the root is not valid: " + e.getMessage());
        }
    }

    /** Encodes the root as the JSON value of its entry in {@code _state}. */
    public byte[] encode() {
        return ("{\"version\":1,\"blocks\":" + blocks + ",\"entries\":" + entries + ",\"shard\":" + shard
                        + ",\"shards\":" + shards + ",\"root\":\"" + hash + "\"}")
                .getBytes(ISO_8859_1);
    }
}
