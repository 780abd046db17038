package io.blockdb.client.trust;

import io.blockdb.base.Author;
import io.blockdb.base.KeyText;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.client.Key;
import io.blockdb.client.OutcomeUnknownException;
import io.blockdb.client.ProvedCommit;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.RefusedException;
import io.blockdb.client.UnprovedException;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiResponse;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.client.wire.Write;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Demands;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.AttachedEvidence;
import io.blockdb.proof.evidence.ProvedWrite;
import io.blockdb.proof.evidence.SentWrites;
import io.blockdb.proof.evidence.WriteProof;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one batch or transaction. It is created before anything is sent, records each write, and after the commit
 * checks the server's proof against those writes.
 *
 * <p>Threading: not thread-safe.
 */
public final class WriteCheck {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final TableName TABLES = TableName.of("_tables");

    /**
     * The maximum number of key ids in a request. More would make the request line too long for some proxies, so a
     * client with more trusted keys sends no key ids at all.
     */
    private static final int KEY_IDS_MAX = 400;

    private final TrustedDatabase trusted;
    private final Findings findings;
    private final Author onBehalfOf;
    private final long began = System.nanoTime();
    private final List<SentWrites.Write> sent = new ArrayList<>();
    private final Map<Key, ProvedCommit.Place> positions = new HashMap<>();
    private final Map<TableName, Boolean> writeOnce = new HashMap<>(Map.of(TableName.DEFAULT, true));
    private @Nullable String transactionId;
    private volatile AttachedEvidence attached = AttachedEvidence.NONE;

    /**
     * Prepares to verify a write, and checks beforehand that the server can prove it.
     *
     * @throws UnprovedException if the server has another database than the trusted keys name, or cannot prove writes
     */
    public WriteCheck(TrustedDatabase trusted, Author onBehalfOf) {
        this.onBehalfOf = onBehalfOf;
        this.trusted = trusted;
        this.findings = new Findings(trusted);
        trusted.requireProvedWrites();
    }

    /**
     * Generates an unguessable request id for a batch, so that the server cannot present the proof of an earlier, equal
     * write instead.
     */
    public static String newRequestId() {
        return random(16);
    }

    /**
     * Generates an unguessable suffix for a transaction id, so that the server cannot present the proof of an earlier
     * transaction instead.
     */
    public static String newNonce() {
        return random(8);
    }

    private static String random(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /**
     * Checks that the id which the server assigned to a new transaction ends with the client's nonce.
     *
     * @throws UnprovedException if the nonce is missing, so that the id might be that of an earlier transaction
     */
    public static void requireFresh(String transaction, String nonce) {
        if (!transaction.endsWith(nonce)) {
            throw UnprovedException.of(
                    "the id of the transaction must end with " + nonce + ", but is " + transaction
                            + "; nothing was written",
                    "",
                    null);
        }
    }

    /** Records a put or delete that the proof must contain. */
    public void sent(Write write) {
        Duration lifetime = write.ttlSeconds() == 0 ? null : Duration.ofSeconds(write.ttlSeconds());
        sent.add(new SentWrites.Write(write.table(), write.key(), write.value(), write.expiresAt(), lifetime));
        if (write.expected() != null) {
            findings.leavesOpen(Caveat.CONDITIONS);
        }
    }

    /**
     * Adds the ids of the trusted keys and the signature threshold to a write request, or to the request that begins a
     * transaction. The server rejects the request if it would be unable to sign a proof that those keys verify.
     */
    public <T> ApiCall<T> withKeys(ApiCall<T> call) {
        Keyring keys = trusted.keys();
        List<String> ids = keys.currentKeys().stream().map(VerifierKey::keyId).toList();
        if (!ids.isEmpty() && ids.size() <= KEY_IDS_MAX) {
            call.request().with("_keys", String.join(".", ids)).with("_threshold", keys.threshold());
        }
        return call;
    }

    /**
     * Wraps the call that sends the recorded writes. The wrapped call also requests their proof, and saves the proof
     * from the response for {@link #batch}.
     */
    public <T> ApiCall<T> withEvidence(ApiCall<T> write) {
        LedgerId home = trusted.ledgerOf(sent.get(0).table(), sent.get(0).key());
        write.request().with("_signatures", trusted.signatures()).with("_since", trusted.rememberedBlocks(home));
        ApiCall.Reader<ApiResponse, T> reader = response -> {
            T commit = write.reader().read(response);
            attached = AttachedEvidence.parse(response.body());
            attached.consistency().forEach(each -> trusted.prefixesOf(home).offer(each.proof()));
            return commit;
        };
        return withKeys(new ApiCall<>(write.request(), reader, write.accepted()));
    }

    /**
     * Verifies a batch that the server has acknowledged, and returns the ledger positions of its writes.
     *
     * @param ledger the ledger that the server reported for the batch, used only as a hint; may be null
     * @param existing whether the server reported that all values already existed, so that the batch added nothing
     * @throws OutcomeUnknownException if the batch is not proved
     * @throws RefusedException if the server reports that the values exist, but their table has no entry in
     *     {@code _tables} to prove that it is write-once
     */
    public ProvedCommit batch(String requestId, @Nullable LedgerId ledger, boolean existing) {
        boolean undeclared;
        try {
            boolean proved = check(requestId, false, from -> from.batch(requestId, onBehalfOf, ledger));
            if (!proved && !existing) {
                throw UnprovedException.of("the server has no evidence of it", "", null);
            }
            undeclared = !proved && sent.stream().anyMatch(write -> !isDeclared(write.table()));
            if (!proved && !undeclared) {
                sent.forEach(this::checkExisting);
            }
        } catch (RuntimeException e) {
            throw OutcomeUnknownException.unproved("the write with the request id " + requestId, requestId, e);
        }
        if (undeclared) {
            throw RefusedException.duplicateKey("the server says that the key already has this value; this request"
                    + " wrote nothing, and nothing is proved, because nobody has created the table");
        }
        return result();
    }

    /**
     * Verifies a transaction that the server has acknowledged, and returns the ledger positions of its writes. Empty if
     * the transaction sent no write.
     *
     * @throws OutcomeUnknownException if the transaction is not proved
     */
    public Optional<ProvedCommit> transaction(String id) {
        if (sent.isEmpty()) {
            return Optional.empty();
        }
        try {
            if (check(id, true, from -> from.transaction(id))) {
                transactionId = id;
            } else {
                checkWithoutEntries();
            }
        } catch (RuntimeException e) {
            throw OutcomeUnknownException.unproved("the transaction " + id, null, e);
        }
        findings.leavesOpen(Caveat.CONDITIONS);
        return Optional.of(result());
    }

    /**
     * Checks the proof that came with the response, or fetches one if that is missing or lacks trusted signatures.
     * Returns false if the server has no proof.
     */
    private boolean check(
            String id, boolean transaction, Function<UntrustedEvidenceSource, @Nullable WriteProof> fetch) {
        SentWrites question =
                new SentWrites(id, transaction, sent, Duration.ofNanos(System.nanoTime() - began), onBehalfOf);
        WriteProof written = attached.written();
        if (written != null) {
            try {
                accept(written, question);
                return true;
            } catch (UnprovedException e) {
                if (!TrustedDatabase.lacksSignatures(e)) {
                    throw e;
                }
                trusted.askForAllSignatures();
            }
        }
        return trusted.cosignedIfNeeded(from -> {
            WriteProof proof = fetch.apply(from);
            if (proof != null) {
                accept(proof, question);
            }
            return proof != null;
        });
    }

    private void accept(WriteProof proof, SentWrites question) {
        ProvedWrite proved;
        try {
            proved = proof.verify(trusted.keys(), question);
        } catch (ProofException e) {
            throw UnprovedException.of("the evidence is invalid: " + e.getMessage(), evidence(proof), e);
        }
        for (ProvedWrite.Place place : proved.entries()) {
            trusted.checkShard(
                    place.ledger(), place.write().table(), place.write().key(), () -> evidence(proof));
        }
        proved.checkpoints().forEach(trusted::trust);
        proved.checkpoints().forEach(findings::restsOn);
        // The first checkpoints of the result are those of the proof's parts, in the same order.
        Map<LedgerId, Receipt> blocks = new HashMap<>();
        for (int i = 0; i < proof.parts().size(); i++) {
            blocks.put(
                    proved.checkpoints().get(i).origin().ledgerId(),
                    proof.parts().get(i).outcome());
        }
        for (ProvedWrite.Place place : proved.entries()) {
            Receipt block = Objects.requireNonNull(blocks.get(place.ledger()));
            recordPosition(place.write(), place.ledger(), place.sequence(), block, place.timestamp(), false);
        }
        if (!proof.showsStart()) {
            checkStart(proof.parts().get(0), question);
        }
        proved.missing().forEach(this::checkExisting);
        proved.missingDeletes()
                .forEach(delete -> checkAbsent(delete, blocks.get(trusted.ledgerOf(delete.table(), delete.key()))));
        if (proof.request() != null) {
            transactionId = new String(proof.parts().get(0).outcome().key(), StandardCharsets.UTF_8);
        }
    }

    /**
     * Handles a proof that does not show where the write's batch begins, and so could hide entries that the server has
     * injected. For a transaction, the transaction's bundle must confirm the start. A batch has no bundle, so the
     * verdict gets a caveat.
     */
    private void checkStart(Bundle.Part shown, SentWrites question) {
        if (!question.transaction()) {
            findings.leavesOpen(Caveat.OTHER_WRITES);
            return;
        }
        Bundle bundle;
        try {
            bundle = trusted.bundle(question.id(), Demands.NONE).bundle();
        } catch (RefusedException e) {
            throw UnprovedException.of(
                    "the server does not show where the transaction begins: upgrade the server", "", e);
        }
        Bundle.Part whole = bundle.parts().get(0);
        if (whole.outcome().sequence() != shown.outcome().sequence()
                || whole.firstSequence() != shown.firstSequence()) {
            throw UnprovedException.of(
                    "the transaction has other writes than those that were sent", bundle.toJson(), null);
        }
    }

    /**
     * Checks a delete that has no entry, which is legitimate if the transaction put and then deleted an absent key.
     * Only a state proof shows that the key is absent; without one, the verdict gets a caveat.
     *
     * @param outcome the receipt of the transaction's outcome in the key's ledger; null if it has none there
     */
    private void checkAbsent(SentWrites.Write delete, @Nullable Receipt outcome) {
        Instant time = outcome == null
                ? Instant.now()
                : Instant.EPOCH.plus(outcome.blockHeader().timestamp(), ChronoUnit.MICROS);
        AsOf moment = outcome == null ? AsOf.NOW : AsOf.height(outcome.height());
        try {
            StateRead read =
                    new StateRead(trusted, StateQuestion.key(delete.table(), delete.key()), moment, time, null);
            ProvedRevision present = read.first().orElse(null);
            if (present == null) {
                return;
            }
            if (outcome != null && present.sequence() < outcome.sequence()) {
                throw UnprovedException.of(
                        "the key " + KeyText.of(delete.key()) + " in table '" + delete.table()
                                + "' still has its value, but a delete was sent",
                        read.evidence(),
                        null);
            }
        } catch (RefusedException | io.blockdb.db.RefusedException notProvedOrNotAllowed) {
            // No state proof is available. The caveat below reports the delete as unproved.
        }
        findings.leavesOpen(Caveat.DELETES);
    }

    private static String evidence(WriteProof proof) {
        return proof.parts().isEmpty() ? "" : new Bundle(proof.parts()).toJson();
    }

    private void recordPosition(
            SentWrites.Write write, LedgerId ledger, long sequence, Receipt block, long time, boolean existing) {
        findings.reaches(ledger, block.height());
        positions.put(
                key(write),
                new ProvedCommit.Place(
                        key(write),
                        ledger,
                        sequence,
                        block.height(),
                        MerkleTree.leafHash(block.header()),
                        time,
                        existing));
    }

    private static Key key(SentWrites.Write write) {
        return new Key(write.table().toString(), write.key());
    }

    /**
     * Checks a transaction that added no entries. That is legitimate only if each key already had the sent value, or
     * was an absent key that the transaction put and then deleted.
     */
    private void checkWithoutEntries() {
        Map<Key, SentWrites.Write> last = new LinkedHashMap<>();
        for (SentWrites.Write write : sent) {
            if (last.put(key(write), write) == null && write.value() == null) {
                throw UnprovedException.of("the server has no evidence of it", "", null);
            }
        }
        for (SentWrites.Write write : last.values()) {
            if (write.value() == null) {
                checkAbsent(write, null);
            } else {
                checkExisting(write);
            }
        }
    }

    /**
     * Checks a put that has no new entry: its table must be write-once, and a receipt must show the same value. In a
     * versioned table, an earlier entry would not prove the current value.
     */
    private void checkExisting(SentWrites.Write write) {
        boolean plain = write.value() != null && write.expiresAt() == 0 && write.lifetime() == null;
        ProvedReceipt found = plain && isDeclared(write.table()) && writeOnce.getOrDefault(write.table(), false)
                ? trusted.receiptIfShown(write.table(), write.key(), null)
                : null;
        if (found == null || !Arrays.equals(found.entry().value(), write.value())) {
            throw UnprovedException.of(
                    "the evidence has no entry of the key " + KeyText.of(write.key()) + " in table '" + write.table()
                            + "' with the value that was sent",
                    found == null ? "" : found.receipt().toJson(),
                    null);
        }
        ProvedEntry entry = found.entry();
        findings.restsOn(entry.checkpoint());
        recordPosition(
                write,
                entry.checkpoint().origin().ledgerId(),
                entry.sequence(),
                found.receipt(),
                entry.timestamp(),
                true);
    }

    /**
     * Returns whether a table is the default table or has a verified entry in {@code _tables}. Also caches whether the
     * table is write-once, which never changes.
     */
    private boolean isDeclared(TableName table) {
        if (writeOnce.containsKey(table)) {
            return true;
        }
        ProvedReceipt declaration =
                trusted.receiptIfShown(TABLES, table.toString().getBytes(StandardCharsets.UTF_8), null);
        if (declaration == null) {
            return false;
        }
        try {
            byte[] value = Objects.requireNonNullElse(declaration.entry().value(), new byte[0]);
            writeOnce.put(table, "write-once".equals(JsonTree.parse(value).get("policy")));
        } catch (IOException e) {
            throw UnprovedException.of(
                    "the receipt of table '" + table + "' does not show its policy",
                    declaration.receipt().toJson(),
                    e);
        }
        findings.restsOn(declaration.entry().checkpoint());
        return true;
    }

    private ProvedCommit result() {
        List<ProvedCommit.Place> entries = sent.stream()
                .map(WriteCheck::key)
                .distinct()
                .map(positions::get)
                .filter(Objects::nonNull)
                .toList();
        return new ProvedCommit(entries, transactionId, findings.verdict());
    }
}
