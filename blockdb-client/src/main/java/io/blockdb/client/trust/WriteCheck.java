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
 * One verified batch or transaction. It is created before anything is sent, and compares the evidence with what was
 * sent.
 *
 * <p>Threading: one thread at a time.
 */
public final class WriteCheck {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final TableName TABLES = TableName.of("_tables");

    /** More ids would make the request line too long for some proxies. The write then goes without them. */
    private static final int KEY_IDS_MAX = 400;

    private final TrustedDatabase trusted;
    private final Findings findings;
    private final Author onBehalfOf;
    private final long began = System.nanoTime();
    private final List<SentWrites.Write> sent = new ArrayList<>();
    private final Map<Key, ProvedCommit.Place> places = new HashMap<>();
    private final Map<TableName, Boolean> writeOnce = new HashMap<>(Map.of(TableName.DEFAULT, true));
    private @Nullable String spanning;
    private volatile AttachedEvidence attached = AttachedEvidence.NONE;

    /** @throws UnprovedException if the database is another one, or cannot prove writes */
    public WriteCheck(TrustedDatabase trusted, Author onBehalfOf) {
        this.onBehalfOf = onBehalfOf;
        this.trusted = trusted;
        this.findings = new Findings(trusted);
        trusted.requireProvedWrites();
    }

    /**
     * The id of a batch that nobody can guess. Only this write can have it, so no earlier write passes in its place.
     */
    public static String newRequestId() {
        return random(16);
    }

    /** The same for the end of a transaction's id. */
    public static String newNonce() {
        return random(8);
    }

    private static String random(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** @throws UnprovedException if a transaction that was just begun may be an earlier one */
    public static void requireFresh(String transaction, String nonce) {
        if (!transaction.endsWith(nonce)) {
            throw UnprovedException.of(
                    "the id of the transaction must end with " + nonce + ", but is " + transaction
                            + "; nothing was written",
                    "",
                    null);
        }
    }

    /** Notes a write that was sent. */
    public void sent(Write write) {
        Duration lifetime = write.ttlSeconds() == 0 ? null : Duration.ofSeconds(write.ttlSeconds());
        sent.add(new SentWrites.Write(write.table(), write.key(), write.value(), write.expiresAt(), lifetime));
        if (write.expected() != null) {
            findings.leavesOpen(Caveat.CONDITIONS);
        }
    }

    /**
     * Adds the ids of the trusted keys to a write or a begin. The server refuses it if they cannot verify the write.
     */
    public <T> ApiCall<T> withKeys(ApiCall<T> call) {
        Keyring keys = trusted.keys();
        List<String> ids = keys.currentKeys().stream().map(VerifierKey::keyId).toList();
        if (!ids.isEmpty() && ids.size() <= KEY_IDS_MAX) {
            call.request().with("_keys", String.join(".", ids)).with("_threshold", keys.threshold());
        }
        return call;
    }

    /** The call that sends the noted writes, changed so that its answer brings the evidence for {@link #batch}. */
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
     * Proves a batch that the server has confirmed.
     *
     * @param ledger the ledger that the server has named, as a hint
     * @param existing whether the server has said that nothing was added
     * @throws OutcomeUnknownException if it is not proved
     * @throws RefusedException if the server says that the values exist, and their table has no declaration to prove it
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
     * Proves a transaction that the server has confirmed. Empty if no write was sent.
     *
     * @throws OutcomeUnknownException if it is not proved
     */
    public Optional<ProvedCommit> transaction(String id) {
        if (sent.isEmpty()) {
            return Optional.empty();
        }
        try {
            if (check(id, true, from -> from.transaction(id))) {
                spanning = id;
            } else {
                checkWithoutEntries();
            }
        } catch (RuntimeException e) {
            throw OutcomeUnknownException.unproved("the transaction " + id, null, e);
        }
        findings.leavesOpen(Caveat.CONDITIONS);
        return Optional.of(result());
    }

    /** Returns false if the source has no evidence. */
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
        // The checkpoints begin with those of the parts, in their order.
        Map<LedgerId, Receipt> blocks = new HashMap<>();
        for (int i = 0; i < proof.parts().size(); i++) {
            blocks.put(
                    proved.checkpoints().get(i).origin().ledgerId(),
                    proof.parts().get(i).outcome());
        }
        for (ProvedWrite.Place place : proved.entries()) {
            Receipt block = Objects.requireNonNull(blocks.get(place.ledger()));
            place(place.write(), place.ledger(), place.sequence(), block, place.timestamp(), false);
        }
        if (!proof.showsStart()) {
            checkStart(proof.parts().get(0), question);
        }
        proved.missing().forEach(this::checkExisting);
        proved.missingDeletes()
                .forEach(delete -> checkAbsent(delete, blocks.get(trusted.ledgerOf(delete.table(), delete.key()))));
        if (proof.request() != null) {
            spanning = new String(proof.parts().get(0).outcome().key(), StandardCharsets.UTF_8);
        }
    }

    /** The evidence does not show where the write begins. The bundle of a transaction does, but a batch has none. */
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
     * A transaction writes nothing for an absent key that it puts and then deletes. Only a proof of state shows it
     * absent.
     *
     * @param outcome that of the transaction in the ledger of the key; null if it has none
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
            // The verdict says so.
        }
        findings.leavesOpen(Caveat.DELETES);
    }

    private static String evidence(WriteProof proof) {
        return proof.parts().isEmpty() ? "" : new Bundle(proof.parts()).toJson();
    }

    private void place(
            SentWrites.Write write, LedgerId ledger, long sequence, Receipt block, long time, boolean existing) {
        findings.reaches(ledger, block.height());
        places.put(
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

    /** A transaction adds no entry if each key has its value already, or was absent before it was put and deleted. */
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

    /** Only in a write-once table is an earlier entry as good as a new one. */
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
        place(
                write,
                entry.checkpoint().origin().ledgerId(),
                entry.sequence(),
                found.receipt(),
                entry.timestamp(),
                true);
    }

    /** Whether the source shows the declaration of a table. Notes its policy, which never changes. */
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
                .map(places::get)
                .filter(Objects::nonNull)
                .toList();
        return new ProvedCommit(entries, spanning, findings.verdict());
    }
}
