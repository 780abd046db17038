package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The ledgers over which a sharded cluster partitions its keys. Each of these ledgers stores the layout as the only
 * entry of its table {@code _shards} (LEDGER.md, section Shards).
 *
 * @param replicas the replication factor: how many members hold each shard
 * @param firstKeys for each shard, the verifier key in block 0 of its ledger
 */
public record ShardLayout(int replicas, List<VerifierKey> firstKeys) {
    /** The maximum number of shards in a cluster. */
    public static final int SHARDS_MAX = 64;

    /** The system table that stores the layout. */
    public static final TableName TABLE = TableName.of("_shards");

    /** The key under which {@link #TABLE} stores the layout. */
    public static final String KEY = "layout";

    private static final int SLOTS = 1024;

    /**
     * Creates a layout with an immutable copy of the keys.
     *
     * @throws IllegalArgumentException unless there is at least one replica, and the keys belong to 2 to
     *     {@link #SHARDS_MAX} ledgers, one key each
     */
    public ShardLayout {
        firstKeys = List.copyOf(firstKeys);
        long ledgers = firstKeys.stream()
                .map(key -> key.origin().ledgerId())
                .distinct()
                .count();
        if (replicas < 1 || ledgers != firstKeys.size() || ledgers < 2 || ledgers > SHARDS_MAX) {
            throw new IllegalArgumentException(
                    "expected 2 to " + SHARDS_MAX + " different ledgers and at least one replica, found " + ledgers
                            + " ledgers in " + firstKeys.size() + " keys, and " + replicas + " replicas");
        }
    }

    /** Parses a layout from the value of its entry in {@code _shards}. */
    public static ShardLayout parse(byte[] value) throws MalformedException {
        String[] lines = new String(value, UTF_8).split("\n", -1);
        List<VerifierKey> keys = new ArrayList<>();
        for (int i = 1; i < lines.length; i++) {
            keys.add(VerifierKey.parse(lines[i]));
        }
        try {
            return new ShardLayout(Integer.parseInt(lines[0]), keys);
        } catch (IllegalArgumentException e) {
            throw new MalformedException("layout of the shards: " + e.getMessage());
        }
    }

    /** Parses the layout from a receipt of the entry in {@code _shards}. Does not verify the receipt. */
    public static ShardLayout of(Receipt receipt) throws MalformedException {
        byte[] value = receipt.value();
        if (value == null
                || !receipt.table().equals(TABLE.toString())
                || !Arrays.equals(receipt.key(), KEY.getBytes(UTF_8))) {
            throw new MalformedException("expected the layout of the shards with its value, found " + receipt);
        }
        return parse(value);
    }

    /** Encodes the layout as the value of its entry in {@code _shards}. */
    public byte[] encode() {
        return firstKeys.stream()
                .map(VerifierKey::toString)
                .collect(Collectors.joining("\n", replicas + "\n", ""))
                .getBytes(UTF_8);
    }

    /** Returns the number of shards. */
    public int count() {
        return firstKeys.size();
    }

    /** Returns the ids of the ledgers, in shard order. */
    public List<LedgerId> ledgers() {
        return firstKeys.stream().map(key -> key.origin().ledgerId()).toList();
    }

    /** Returns the id of a shard's ledger. Shards are numbered from 0. */
    public LedgerId ledger(int shard) {
        return firstKeys.get(shard).origin().ledgerId();
    }

    /** Returns the shard number of a ledger, or -1 if the ledger is not in this layout. */
    public int shardOf(LedgerId ledger) {
        int shard = count() - 1;
        while (shard >= 0 && !ledger(shard).equals(ledger)) {
            shard--;
        }
        return shard;
    }

    /** Returns the number of the shard that holds a key of a client table. */
    public int shardOf(TableName table, byte[] key) {
        return shardOf(table, key, count());
    }

    /**
     * Returns the number of the shard that holds a key in a cluster with the given number of shards. The table and key
     * are hashed to one of 1,024 slots, and the shard is the slot modulo {@code shards}.
     */
    public static int shardOf(TableName table, byte[] key, int shards) {
        byte[] hash = Sha256.digest().digest(table.indexKey(key));
        int slot = (((hash[0] & 0xff) << 8) | (hash[1] & 0xff)) % SLOTS;
        return slot % shards;
    }
}
