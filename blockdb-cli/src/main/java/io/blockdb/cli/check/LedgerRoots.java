package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.RemoteShards;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.ShardLayout;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the public keys, historical Merkle roots and consistency proofs of each ledger of a database, from a directory
 * or a server. It never writes to the directory.
 *
 * <p>Threading: not thread-safe.
 */
public final class LedgerRoots {
    private static final TableName KEYS = TableName.of("_keys");

    private final @Nullable RemoteDatabase server;
    private final @Nullable ShardDirectories directories;
    private final List<LedgerId> ledgers;

    public LedgerRoots(RootCommand root, DatabaseProvider source) throws IOException {
        List<LedgerKey> keys = source.reading(db -> db.proofs().keys());
        if (keys.isEmpty()) {
            throw new IOException("the database has no key yet: its first write creates one");
        }
        LedgerId own = keys.get(0).key().origin().ledgerId();
        this.server = RemoteShards.serverOf(source);
        this.directories = server != null
                ? null
                : new ShardDirectories(Objects.requireNonNull(source.directory()), root.options());
        ShardLayout layout;
        if (server != null) {
            RemoteShards shards = RemoteShards.of(source);
            layout = shards == null ? null : shards.layout();
        } else {
            try (BlockDb db = open(0)) {
                layout = db.shard().layout();
            }
        }
        // If the directory is that of a single shard other than shard 0, use only that shard's ledger.
        this.ledgers = layout != null && layout.ledger(0).equals(own) ? layout.ledgers() : List.of(own);
    }

    /** Returns the ids of the database's ledgers, in shard order. */
    public List<LedgerId> ledgers() {
        return ledgers;
    }

    /** Returns a ledger's active and retired public keys, oldest first. */
    public List<LedgerKey> keys(LedgerId ledger) throws IOException {
        if (server != null) {
            return server.execute(calls(ledger).keys());
        }
        try (BlockDb db = open(shardOf(ledger))) {
            return db.keys();
        }
    }

    /**
     * Returns the keys that a ledger records as compromised: for each key id, the block count and Merkle root up to
     * which the key is still trusted.
     */
    public Map<String, KeyEnd> stolenKeys(LedgerId ledger) throws IOException {
        if (server != null) {
            return server.execute(calls(ledger).stolenKeys());
        }
        try (BlockDb db = open(shardOf(ledger))) {
            return db.stolenKeys();
        }
    }

    /** Returns the ledger's Merkle root over all blocks up to and including the one that retired a key. */
    public Hash rootAtRetirement(LedgerKey key) throws IOException {
        LedgerId ledger = key.key().origin().ledgerId();
        if (server == null) {
            try (BlockDb db = open(shardOf(ledger))) {
                return db.engine().rootAt(key.retiredAtHeight() + 1);
            }
        }
        String id = key.key().keyId();
        Receipt receipt = server.execute(calls(ledger).receipt(KEYS, id.getBytes(US_ASCII), null));
        if (receipt.height() != key.retiredAtHeight()) {
            throw new IOException("key " + id + " was retired in block " + key.retiredAtHeight()
                    + ", but the server's receipt of that is for block " + receipt.height() + ": try again");
        }
        try {
            Checkpoint checkpoint = Checkpoint.parse(receipt.checkpoint());
            ReceiptVerifier.verifyUnder(receipt, checkpoint);
            return rootUpTo(receipt, checkpoint.treeSize());
        } catch (MalformedException | ProofException e) {
            throw new IOException("the receipt of the retirement of key " + id + " is invalid: " + e.getMessage(), e);
        }
    }

    /**
     * Computes the Merkle root over all blocks up to and including a receipt's block. The left siblings on the block's
     * inclusion path cover all earlier blocks (RFC 9162, 2.1.3.2).
     */
    private static Hash rootUpTo(Receipt receipt, long treeSize) {
        Hash root = MerkleTree.leafHash(receipt.header());
        long node = receipt.height();
        long last = treeSize - 1;
        for (Hash sibling : receipt.blockPath()) {
            if ((node & 1) == 1 || node == last) {
                root = MerkleTree.nodeHash(sibling, root);
                while ((node & 1) == 0 && node != 0) {
                    node >>>= 1;
                    last >>>= 1;
                }
            }
            node >>>= 1;
            last >>>= 1;
        }
        return root;
    }

    /** Returns the consistency proof between two block counts of a ledger, without verifying it. */
    public ConsistencyProof consistency(LedgerId ledger, long from, long to) throws IOException {
        if (server != null) {
            return server.execute(calls(ledger).consistency(from, to)).proof();
        }
        try (BlockDb db = open(shardOf(ledger))) {
            long blocks = db.snapshot().height() + 1;
            if (blocks < to) {
                throw new IOException("the proof needs " + CountFormat.format(to, "block") + " of ledger " + ledger
                        + ", and this directory has only " + blocks + ": use a newer copy");
            }
            return db.consistency(from, to);
        }
    }

    /**
     * Returns the proof requests for a ledger. Requests for shard 0 omit the ledger id, because a server of a release
     * without shards would not recognise that parameter.
     */
    private ProofCalls calls(LedgerId ledger) throws IOException {
        return new ProofCalls(shardOf(ledger) == 0 ? null : ledger, false);
    }

    private int shardOf(LedgerId ledger) throws IOException {
        if (!ledgers.contains(ledger)) {
            throw new IOException("ledger " + ledger + " belongs to another database: this one has " + ledgers);
        }
        return ledgers.indexOf(ledger);
    }

    private BlockDb open(int shard) throws IOException {
        ShardDirectories shards = Objects.requireNonNull(directories);
        if (!shards.held().contains(shard)) {
            throw new IOException("shard " + shard + " is not in this directory: ask a server, with --url");
        }
        return shards.open(shard);
    }
}
