package io.blockdb.proof.evidence;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.KeyText;
import io.blockdb.base.TableName;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.evidence.ProvedWrite.Place;
import io.blockdb.proof.evidence.SentWrites.Write;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks a {@link WriteProof} against the writes that the client sent, by the steps of LEDGER.md, section Evidence of a
 * write. An instance checks one proof.
 */
final class WriteVerifier {
    private static final TableName REQUESTS = TableName.of("_requests");
    private static final TableName TRANSACTIONS = TableName.of("_tx");

    /**
     * How far an entry's expiry may differ from its block's timestamp plus the requested lifetime, in addition to the
     * call's duration. The server computes the expiry before the block gets its timestamp, and possibly with another
     * clock.
     */
    private static final Duration LIFETIME_TOLERANCE = Duration.ofMinutes(1);

    private final SentWrites sent;

    /** The last write that the client sent for each key. */
    private final Map<Key, Write> lastWrites = new LinkedHashMap<>();

    /**
     * The keys whose first sent write is a put. Only these keys may lack a ledger entry. If a transaction's first write
     * to a key is a delete, the key existed, so the transaction must have changed it.
     */
    private final Set<Key> firstWrittenByPut = new HashSet<>();

    private record Key(TableName table, String bytes) {
        Key(TableName table, byte[] bytes) {
            this(table, new String(bytes, ISO_8859_1));
        }

        @Override
        public String toString() {
            return "key " + KeyText.of(bytes.getBytes(ISO_8859_1)) + " of table '" + table + "'";
        }
    }

    private WriteVerifier(SentWrites sent) {
        this.sent = sent;
        for (Write write : sent.writes()) {
            Key key = new Key(write.table(), write.key());
            if (lastWrites.put(key, write) == null && write.value() != null) {
                firstWrittenByPut.add(key);
            }
        }
    }

    static ProvedWrite verify(WriteProof proof, Keyring keys, SentWrites sent) throws ProofException {
        List<ProvedTransaction.Part> parts = parts(proof.parts(), keys);
        List<Checkpoint> checkpoints = new ArrayList<>();
        parts.forEach(part -> checkpoints.add(part.outcome().checkpoint()));
        ProvedEntry closing = parts.get(0).outcome();
        Receipt request = proof.request();
        if (request != null) {
            closing = following(parts.get(0), ReceiptVerifier.verify(request, keys.of(request)));
            checkpoints.add(closing.checkpoint());
        }
        WriteVerifier verifier = new WriteVerifier(sent);
        verifier.checkFresh(closing);
        return verifier.result(verifier.matchEntries(parts, proof.salts()), checkpoints);
    }

    private static List<ProvedTransaction.Part> parts(List<Bundle.Part> parts, Keyring keys) throws ProofException {
        require(!parts.isEmpty(), "it has no part");
        if (isDecision(parts.get(0).outcome())) {
            return BundleVerifier.verify(new Bundle(parts), keys).parts();
        }
        require(parts.size() == 1, "a batch of one ledger has one part, found " + parts.size());
        return List.of(BundleVerifier.verifyBatch(parts.get(0), keys));
    }

    /**
     * Returns whether the receipt claims to be the commit record of a cross-shard transaction, that is, whether it is
     * an entry of {@code _tx} other than a plain commit. Only such a record states the number and digest of the
     * transaction's entries.
     */
    static boolean isDecision(Receipt outcome) {
        return outcome.table().equals(TRANSACTIONS.toString()) && !BundleVerifier.isPlainCommit(outcome);
    }

    private static ProvedEntry following(ProvedTransaction.Part home, ProvedEntry request) throws ProofException {
        require(
                home.outcome().joinedToNext()
                        && request.checkpoint().origin().ledgerId().equals(home.ledger())
                        && request.sequence() == home.outcome().sequence() + 1,
                "the request id was not written together with the commit");
        return request;
    }

    /**
     * Checks that the entry that closes the write, in {@code _requests} or {@code _tx}, has the client's random request
     * or transaction id. Otherwise a server could replay the proof of an earlier request with equal writes.
     */
    private void checkFresh(ProvedEntry closing) throws ProofException {
        String key = sent.transaction() ? sent.id() : closing.author() + '\0' + sent.id();
        require(
                closing.table().equals(sent.transaction() ? TRANSACTIONS : REQUESTS)
                        && Arrays.equals(closing.key(), key.getBytes(UTF_8)),
                "it does not belong to " + (sent.transaction() ? "transaction " : "request ") + sent.id());
    }

    private Map<Key, Place> matchEntries(List<ProvedTransaction.Part> parts, List<byte @Nullable []> salts)
            throws ProofException {
        int count = parts.stream().mapToInt(part -> part.entries().size()).sum();
        require(salts.size() == count, "it has " + count + " entries, but " + salts.size() + " salts");
        long committed = parts.get(0).outcome().timestamp();
        Map<Key, Place> places = new HashMap<>();
        for (ProvedTransaction.Part part : parts) {
            ProvedEntry block = part.outcome();
            for (int i = 0; i < part.entries().size(); i++) {
                EntryLeaf leaf = part.entries().get(i);
                Key key = new Key(leaf.table(), leaf.key());
                Write write = lastWrites.get(key);
                if (write == null || places.containsKey(key)) {
                    throw refusal("it has an entry of " + key + " that was not sent");
                }
                checkValue(key, write.value(), leaf, salts.get(places.size()));
                checkExpiry(key, write, leaf.expiresAt(), committed);
                require(
                        Author.parse(leaf.author()).through("").equals(sent.onBehalfOf()),
                        key + " has another end user or reference than the one that was sent");
                places.put(
                        key,
                        new Place(
                                write,
                                part.ledger(),
                                part.sequence(i),
                                block.height(),
                                block.timestamp(),
                                leaf.expiresAt()));
            }
        }
        return places;
    }

    private static void checkValue(Key key, byte @Nullable [] value, EntryLeaf leaf, byte @Nullable [] salt)
            throws ProofException {
        if (value == null || leaf.kind() == EntryLeaf.KIND_DELETE) {
            require(value == null, key + " was deleted, but a put was sent");
            require(leaf.kind() == EntryLeaf.KIND_DELETE, key + " was put, but a delete was sent");
        } else if (salt == null) {
            throw refusal("the server withholds the salt of " + key + ", as it does after an erasure");
        } else {
            require(leaf.digestMatches(salt, value), key + " has another value than the one that was sent");
        }
    }

    private void checkExpiry(Key key, Write write, long expiresAt, long committed) throws ProofException {
        Duration lifetime = write.lifetime();
        boolean same = lifetime == null
                ? expiresAt == write.expiresAt()
                : expiresAt != 0
                        && Duration.of(expiresAt - committed, ChronoUnit.MICROS)
                                        .minus(lifetime)
                                        .abs()
                                        .compareTo(LIFETIME_TOLERANCE.plus(sent.elapsed()))
                                <= 0;
        require(same, key + " has another expiry than the one that was sent");
    }

    private ProvedWrite result(Map<Key, Place> places, List<Checkpoint> checkpoints) throws ProofException {
        List<Place> entries = new ArrayList<>();
        List<Write> missing = new ArrayList<>();
        List<Write> missingDeletes = new ArrayList<>();
        for (Map.Entry<Key, Write> write : lastWrites.entrySet()) {
            Place place = places.get(write.getKey());
            if (place != null) {
                entries.add(place);
                continue;
            }
            // A transaction writes no entry for a put that repeats a write-once value, or for an absent key that it
            // puts and then deletes.
            require(
                    sent.transaction() && firstWrittenByPut.contains(write.getKey()),
                    "it has no entry of " + write.getKey());
            (write.getValue().value() != null ? missing : missingDeletes).add(write.getValue());
        }
        return new ProvedWrite(entries, missing, checkpoints, missingDeletes);
    }

    private static void require(boolean holds, String problem) throws ProofException {
        if (!holds) {
            throw refusal(problem);
        }
    }

    private static ProofException refusal(String problem) {
        return new ProofException(ProofException.Step.WRITE, problem);
    }
}
