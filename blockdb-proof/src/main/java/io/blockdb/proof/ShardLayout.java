package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The ledgers over which a cluster spreads its keys. It is the value of the one entry of {@code _shards}, which each of
 * these ledgers has (LEDGER.md, section Shards).
 *
 * @param replicas how many members hold each shard
 * @param firstKeys for each shard, the key in block 0 of its ledger
 */
public record ShardLayout(int replicas, List<VerifierKey> firstKeys) {
    /** The most shards of a cluster. */
    public static final int SHARDS_MAX = 64;

    /** The table of the entry. */
    public static final TableName TABLE = TableName.of("_shards");

    /** The key of the entry. */
    public static final String KEY = "layout";

    private static final int SLOTS = 1024;

    /** @throws IllegalArgumentException unless there are 2 to {@link #SHARDS_MAX} different ledgers */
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

    /** Parses the value of the entry. */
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

    /** The layout that a receipt shows. This does not check the receipt. */
    public static ShardLayout of(Receipt receipt) throws MalformedException {
        byte[] value = receipt.value();
        if (value == null
                || !receipt.table().equals(TABLE.toString())
                || !Arrays.equals(receipt.key(), KEY.getBytes(UTF_8))) {
            throw new MalformedException("expected the layout of the shards with its value, found " + receipt);
        }
        return parse(value);
    }

    /** The value of the entry. */
    public byte[] encode() {
        return firstKeys.stream()
                .map(VerifierKey::toString)
                .collect(Collectors.joining("\n", replicas + "\n", ""))
                .getBytes(UTF_8);
    }

    /** The number of shards. */
    public int count() {
        return firstKeys.size();
    }

    /** The ledgers, in the order of the shards. */
    public List<LedgerId> ledgers() {
        return firstKeys.stream().map(key -> key.origin().ledgerId()).toList();
    }

    /** The ledger of a shard. */
    public LedgerId ledger(int shard) {
        return firstKeys.get(shard).origin().ledgerId();
    }

    /** The shard of a ledger, or -1 if the ledger is none of these. */
    public int shardOf(LedgerId ledger) {
        int shard = count() - 1;
        while (shard >= 0 && !ledger(shard).equals(ledger)) {
            shard--;
        }
        return shard;
    }

    /** The shard that holds a key of a client's table. */
    public int shardOf(TableName table, byte[] key) {
        return shardOf(table, key, count());
    }

    /** The shard that holds a key in any cluster with so many shards. */
    public static int shardOf(TableName table, byte[] key, int shards) {
        byte[] hash = Sha256.digest().digest(table.indexKey(key));
        int slot = (((hash[0] & 0xff) << 8) | (hash[1] & 0xff)) % SLOTS;
        return slot % shards;
    }
}
