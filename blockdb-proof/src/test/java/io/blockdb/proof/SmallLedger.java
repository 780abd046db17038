package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A ledger in memory that signs whatever blocks a test gives it. Block n is written at second 10 n. */
public final class SmallLedger {
    static final SigningKey SIGNER = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
    static final long BLOCK_MICROS = 10_000_000;

    final LedgerId id;
    final VerifierKey key;
    final List<BlockHeader> headers = new ArrayList<>();
    final List<List<Entry>> blocks = new ArrayList<>();
    private @Nullable Checkpoint checkpoint;

    /** An entry without a value is a delete. */
    record Entry(
            String table,
            String key,
            @Nullable String value,
            int saltLength,
            String author,
            long expiresAt,
            boolean isJoined) {
        Entry joined() {
            return new Entry(table, key, value, saltLength, author, expiresAt, true);
        }

        byte @Nullable [] content() {
            return value == null ? null : bytes(value);
        }

        byte @Nullable [] salt() {
            return value == null ? null : new byte[saltLength];
        }

        byte[] leaf() {
            return EntryLeaf.encode(
                    value == null ? EntryLeaf.KIND_DELETE : EntryLeaf.KIND_PUT,
                    bytes(author),
                    TableName.of(table),
                    bytes(key),
                    bytes(value == null ? "" : value),
                    new byte[saltLength],
                    expiresAt,
                    isJoined);
        }
    }

    SmallLedger(int number) {
        id = LedgerId.parse("%032x".formatted(number));
        key = SIGNER.verifierKey(new Origin("test", id));
        add(entry("_keys", key.keyId(), "{}"));
    }

    public static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static Entry entry(String table, String key, @Nullable String value) {
        return new Entry(table, key, value, 0, "", 0, false);
    }

    static Keyring keys(SmallLedger... ledgers) {
        return new Keyring(
                Stream.of(ledgers).map(ledger -> Signer.of(ledger.key)).toList(), 1);
    }

    static Hash root(Entry... entries) {
        return MerkleTree.root(hashes(Stream.of(entries).map(Entry::leaf).toList()), entries.length);
    }

    private static byte[] hashes(List<byte[]> leaves) {
        ByteBuffer hashes = ByteBuffer.allocate(Hash.LENGTH * leaves.size());
        leaves.forEach(leaf -> hashes.put(MerkleTree.leafHash(leaf).toBytes()));
        return hashes.array();
    }

    void add(Entry... entries) {
        int height = headers.size();
        Hash previous = height == 0 ? Hash.ZERO : headers.get(height - 1).hash();
        headers.add(
                new BlockHeader(entries.length, height, entries(), height * BLOCK_MICROS, id, previous, root(entries)));
        blocks.add(List.of(entries));
        checkpoint = null;
    }

    int entries() {
        return blocks.stream().mapToInt(List::size).sum();
    }

    List<byte[]> leaves(int height) {
        return blocks.get(height).stream().map(Entry::leaf).toList();
    }

    byte[] blockHashes() {
        return hashes(headers.stream().map(BlockHeader::encode).toList());
    }

    Checkpoint checkpoint() {
        if (checkpoint == null) {
            checkpoint = Checkpoint.sign(
                    key.origin(), headers.size(), MerkleTree.root(blockHashes(), headers.size()), List.of(SIGNER));
        }
        return checkpoint;
    }

    void confirm(StateConfirmation state) throws IOException {
        checkpoint =
                Checkpoint.sign(key, headers.size(), MerkleTree.root(blockHashes(), headers.size()), state, SIGNER);
    }

    Receipt receipt(int height, int index) {
        Entry entry = blocks.get(height).get(index);
        BlockHeader header = headers.get(height);
        return new Receipt(
                entry.table,
                bytes(entry.key),
                entry.content(),
                entry.salt(),
                header.firstSequence() + index,
                height,
                entry.leaf(),
                index,
                InclusionProof.build(
                                hashes(leaves(height)),
                                index,
                                blocks.get(height).size())
                        .path(),
                header.encode(),
                InclusionProof.build(blockHashes(), height, headers.size()).path(),
                checkpoint().note());
    }

    /** The batch that ends with this entry. */
    Bundle.Part part(int height, int index) throws MalformedException {
        return Bundle.Part.ofBatch(receipt(height, index), leaves(height));
    }

    /** Adds a block, and returns its last batch. */
    Bundle.Part write(Entry... entries) throws MalformedException {
        add(entries);
        return part(blocks.size() - 1, entries.length - 1);
    }

    /** Commits transaction "x" for request "r": key "a" here and "b" in the other ledger. It needs new ledgers. */
    Bundle commitWith(SmallLedger other, long prepared) throws MalformedException {
        Entry a = entry("t", "a", "1").joined();
        Entry b = entry("t", "b", "2").joined();
        byte[] decision =
                new CommitRecord(1, root(a), List.of(new CommitRecord.Part(other.id, prepared, 1, root(b)))).encode();
        add(
                entry("t", "earlier", ""),
                a,
                entry("_tx", "x", new String(decision, UTF_8)).joined(),
                entry("_requests", "\0r", ""));
        byte[] done = new DoneRecord(id, 3, prepared, 1).encode();
        return new Bundle(List.of(part(1, 2), other.write(b, entry("_tx", "x", new String(done, UTF_8)))));
    }
}
