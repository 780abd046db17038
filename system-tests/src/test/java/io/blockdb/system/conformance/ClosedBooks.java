package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.evidence.AnswerRequest;
import io.blockdb.evidence.AnswerWriter;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.EvidenceRights;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Sha256;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.StateRoot;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.Task;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * A database whose books were closed, with four later writes in each ledger. Two members sign: the owner, who may lie, and
 * an honest one. Each ledger has a retired key, and was opened twice.
 */
final class ClosedBooks implements AutoCloseable {
    static final TableName TABLE = TableName.of("pay");
    static final TableName OTHER = TableName.of("other");
    static final Recording UNBROKEN = new Recording(Recording.Source.DIRECT, 0, 0, List.of());
    static final Instant CLOSING = Instant.parse("2025-03-31T12:00:00Z");

    private final SigningKey honest = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
    private final List<BlockDb> ledgers = new ArrayList<>();
    private final Path directory;
    private final int shards;
    private volatile Instant now = CLOSING.minusSeconds(60);

    /** @param inflated whether the root at closing claims one entry too many in shard 0 */
    ClosedBooks(Path directory, int shards, boolean inflated) throws IOException {
        this.directory = directory;
        this.shards = shards;
        List<VerifierKey> firstKeys = new ArrayList<>();
        for (int shard = 0; shard < shards; shard++) {
            try (BlockDb db = open(shard)) {
                firstKeys.add(db.keys().get(0).key());
                db.rotateKey();
            }
        }
        for (int shard = 0; shard < shards; shard++) {
            ledgers.add(open(shard));
            if (shards > 1) {
                ledgers.get(shard).shard().declare(new ShardLayout(1, firstKeys));
            }
            closeBooks(shard, inflated && shard == 0);
        }
        now = CLOSING.plusSeconds(60);
        for (int shard = 0; shard < shards; shard++) {
            writeLate(shard);
        }
    }

    private BlockDb open(int shard) throws IOException {
        return BlockDb.open(
                shard == 0 ? directory : directory.resolve("shards/" + shard),
                Options.defaults()
                        .withClock(() -> now)
                        .withCheckpointIntervalMillis(0)
                        .withRootPauseMillis(0));
    }

    private void closeBooks(int shard, boolean inflated) throws IOException {
        BlockDb db = ledgers.get(shard);
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
        put(shard, "raised", "draft");
        put(shard, "raised", "120");
        put(shard, "deleted", "75");
        put(shard, "untouched", "a secret");
        db.provedTables().set(TABLE, true, "");
        db.provedTables().build(TABLE, (done, total) -> {});
        if (inflated) {
            StateRoot root = new StateRoot(db.snapshot().height() + 1, 5, shard, shards, Hash.of(new byte[32]));
            db.shard().define(List.of(new Operation.AddRoot(TABLE, root)), "");
        }
    }

    private void writeLate(int shard) throws IOException {
        BlockDb db = ledgers.get(shard);
        put(shard, "raised", "1200");
        db.delete(TABLE, key(shard, "deleted"));
        put(shard, "erased", "an address");
        db.erase(
                TABLE, key(shard, "erased"), db.snapshot().newestSequence(TABLE, key(shard, "erased")), "asked", "ada");
        db.provedTables().build(TABLE, (done, total) -> {});
        put(shard, "last", "9");
        db.put(OTHER, key(shard, "last"), "9".getBytes(UTF_8));
    }

    private void put(int shard, String name, String value) throws IOException {
        ledgers.get(shard).put(TABLE, key(shard, name), value.getBytes(UTF_8));
    }

    /** A key of a shard that begins with a name. */
    byte[] key(int shard, String name) {
        return IntStream.range(0, 1000)
                .mapToObj(i -> (name + "-" + i).getBytes(UTF_8))
                .filter(key -> ShardLayout.shardOf(TABLE, key, shards) == shard)
                .findFirst()
                .orElseThrow();
    }

    /** Shard 0, about which the owner lies. */
    BlockDb first() {
        return ledgers.get(0);
    }

    /** The keys of the two members, each in a paragraph. */
    String keys() throws IOException {
        StringBuilder owner = new StringBuilder();
        StringBuilder second = new StringBuilder();
        for (BlockDb db : ledgers) {
            db.keys().forEach(key -> owner.append(key.key()).append('\n'));
            second.append(honest.verifierKey(db.keys().get(0).key().origin())).append('\n');
        }
        return owner + "\n" + second;
    }

    /** The true part of each ledger. */
    List<String> parts(EvidenceQuestion.Kind kind, Map<String, String> filters, ReadPoint from, int version)
            throws IOException {
        EvidenceQuestion question = EvidenceQuestion.of(TABLE, kind, from, ReadPoint.NOW, filters);
        long made = first().snapshot().timeMicros();
        AnswerRequest request = new AnswerRequest(
                question, List.of(), made, made, made, EvidencePage.current().hash(), EvidenceRights.EVERYTHING, true);
        List<String> parts = new ArrayList<>();
        for (BlockDb db : ledgers) {
            AnswerWriter writer = new AnswerWriter(() -> db, this::cosigned, request, 1 << 20);
            Task<Checkpoint> signed = () -> cosigned(db.checkpoint());
            parts.add(new String(
                    version == 3 ? writer.write(signed, List.of()) : writer.write(signed, List.of(), UNBROKEN, true),
                    UTF_8));
        }
        return parts;
    }

    /** The checkpoint of the parts of shard 0. */
    Checkpoint head() throws IOException {
        return cosigned(first().checkpoint());
    }

    private Checkpoint cosigned(Checkpoint own) throws IOException {
        VerifierKey key = honest.verifierKey(own.origin());
        EntryCount count = EntryCount.in(own);
        try {
            return own.withSignaturesOf(
                    count != null
                            ? count.sign(own, key, honest)
                            : Checkpoint.sign(key, own.treeSize(), own.root(), StateConfirmation.of(own), honest));
        } catch (MalformedException plain) {
            return own.withSignaturesOf(Checkpoint.sign(key, own.treeSize(), own.root(), honest));
        }
    }

    /** A count that the owner signs without counting, with the key in the directory. */
    Checkpoint falseCount(Checkpoint tree, EntryCount count) throws IOException {
        VerifierKey current = first().keys().get(1).key();
        KeyFiles files = KeyFiles.in(directory, Options.defaults());
        return count.sign(tree, current, files.readIfKey(files.path(current.keyId())));
    }

    /** Seals lines of shard 0. */
    String sealed(String lines) throws IOException {
        return lines
                + line(
                        "seal",
                        first().seal(
                                        first().checkpoint(),
                                        Hash.of(Sha256.create().digest(lines.getBytes(UTF_8)))));
    }

    static String line(String field, Checkpoint note) {
        return "{\"" + field + "\":\"" + note.note().replace("\n", "\\n").replace("—", "\\u2014") + "\"}\n";
    }

    @Override
    public void close() throws IOException {
        Together.close(ledgers);
    }
}
