package io.blockdb.cli.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.prove.SigningSource;
import io.blockdb.client.BlockDbClientException;
import io.blockdb.client.CheckpointStore;
import io.blockdb.client.LedgerConflictException;
import io.blockdb.client.OutcomeUnknownException;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Verdict;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.client.trust.HttpProofs;
import io.blockdb.client.trust.TrustedDatabase;
import io.blockdb.client.trust.UntrustedEvidenceSource;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.WriteResult;
import io.blockdb.text.CountFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sets up proof verification for a command that runs with {@code --verified} or {@code --proved}. It selects the
 * trusted keys (those of {@code --verifier-key}, else the stored ones, else trust on first use), stores them after a
 * successful verification, and prints verdicts and failures. {@link TrustedDatabase} does the verification itself.
 *
 * <p>Threading: not thread-safe; each command creates its own.
 */
final class CheckedDatabase {
    /**
     * The caveats (limits of what a proof shows) that make a result only partly proved, so that the result gets no
     * check mark. The other caveats are inherent in the kind of query, or visible in a row's state.
     */
    private static final Set<Caveat> UNCHECKED =
            Set.of(Caveat.TIME, Caveat.EXPIRY, Caveat.GAPS, Caveat.DELETES, Caveat.OTHER_WRITES, Caveat.AUTHOR);

    /**
     * The warning about recording gaps that follows every proved list of changes. It is printed even if the server
     * reports no gap, because the server's own warnings are unsigned, and a proxy could have dropped them.
     */
    static final String BREAKS_UNPROVED =
            "  Not proved: that every change has reached the ledger. Only 'evidence' has the breaks under a signature.";

    private final ErrorOutput messages;
    private final LedgerTrustStore trustStore;
    private final @Nullable String address;
    private final LedgerId firstLedger;
    private final List<VerifierKey> keys = new ArrayList<>();
    private final TrustedDatabase trusted;

    /**
     * The text of the notice to print for each trusted key. Null if the user specified the keys, or has already been
     * shown them.
     */
    private @Nullable String keyNotice;

    /**
     * Selects the trusted keys, and checks that they belong to the database.
     *
     * @param named the keys of {@code --verifier-key}; may be empty
     * @param cannotSign the error message for when a new checkpoint is needed; null if the database is open for writing
     */
    CheckedDatabase(CliSession session, Database db, List<VerifierKey> named, @Nullable String cannotSign)
            throws IOException {
        this.messages = session.messages();
        this.trustStore = LedgerTrustStore.of(session.streams());
        this.address = db instanceof RemoteDatabase server ? server.address() : null;
        UntrustedEvidenceSource source =
                db instanceof RemoteDatabase server ? proofs(server) : new DirectoryProofs(db, cannotSign);
        List<VerifierKey> listed = source.keys(null);
        if (listed.isEmpty()) {
            throw new IOException("the database lists no key that signs for it: nothing can be proved");
        }
        this.firstLedger = listed.get(0).origin().ledgerId();
        checkServer();
        keys.addAll(
                !named.isEmpty()
                        ? named
                        : trustStore.wereShown(firstLedger) ? trustStore.keys(firstLedger) : List.of());
        if (keys.isEmpty()) {
            addUnshownKeys(source);
        }
        if (keys.stream().noneMatch(key -> key.origin().ledgerId().equals(firstLedger))) {
            throw new IOException((named.isEmpty() ? "the remembered key" : "the key of --verifier-key")
                    + " belongs to ledger " + keys.get(0).origin().ledgerId() + ", and the database is ledger "
                    + firstLedger
                    + ". Nothing is shown");
        }
        try {
            Keyring keyring = new Keyring(List.of(new Signer(keys)), 1);
            CheckpointStore first = trustStore.checkpoints(firstLedger);
            this.trusted = db instanceof RemoteDatabase server
                    ? new TrustedDatabase(keyring, first, trustStore::checkpoints, source, server.crossShardWrites())
                    : new TrustedDatabase(keyring, first, trustStore::checkpoints, source);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--verifier-key: " + e.getMessage());
        }
        if (db instanceof RemoteDatabase server) {
            server.ownWrites().forEach(this::wrote);
        }
        if (!trusted.all().get(0).equals(firstLedger)) {
            throw new IOException(
                    "the server lists the keys of ledger " + firstLedger + ", which is not its first shard");
        }
    }

    /** Makes this command's reads include an earlier write of the same session (read-your-writes). */
    private void wrote(WriteResult written) {
        LedgerId ledger = VerifiedWrite.ledger(written);
        trusted.wrote(ledger == null ? firstLedger : ledger, written.commit().height());
    }

    private static HttpProofs proofs(RemoteDatabase server) {
        HttpProofs.Sender sender = new HttpProofs.Sender() {
            @Override
            public <T> T call(ApiCall<T> call) {
                try {
                    return server.send(call);
                } catch (CallException e) {
                    throw e.problem() == null
                                    || !e.problem().ours()
                                    || e.problem().status() == 401
                            ? new UncheckedIOException(e)
                            : BlockDbClientException.of(e);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
        return new HttpProofs(sender, false);
    }

    /**
     * Rejects a server whose ledger id differs from the one stored for its address. A new id could hide a rewritten
     * history.
     */
    private void checkServer() throws IOException {
        LedgerId before = address == null ? null : trustStore.ledgerOf(address);
        if (address != null && before != null && !before.equals(firstLedger)) {
            throw new IOException(address + " served ledger " + before + " before, and serves ledger " + firstLedger
                    + " now. Nothing is shown. If another database is served there on purpose, remove "
                    + trustStore.server(address));
        }
    }

    /**
     * Trusts the stored keys that the user has not been shown, as an older release leaves them. If no keys are stored,
     * trusts the keys that sign now (trust on first use).
     */
    private void addUnshownKeys(UntrustedEvidenceSource source) throws IOException {
        Receipt layout = source.layout();
        List<LedgerId> ledgers = layout == null
                ? List.of(firstLedger)
                : TrustedDatabase.layout(layout).ledgers();
        boolean known = !trustStore.keys(firstLedger).isEmpty();
        keyNotice = known
                ? "has a remembered key that you may not have seen"
                : "is seen for the first time: its key is trusted from now on";
        for (LedgerId ledger : ledgers) {
            for (VerifierKey key :
                    known ? trustStore.keys(ledger) : signers(source, ledger.equals(firstLedger) ? null : ledger)) {
                if (!keys.contains(key)) {
                    keys.add(key);
                }
            }
        }
    }

    /**
     * Returns the keys that have signed a ledger's current cosigned checkpoint. The database's own key list only
     * supplies the candidates, so a listed key that has not signed is never trusted.
     */
    private static List<VerifierKey> signers(UntrustedEvidenceSource source, @Nullable LedgerId ledger)
            throws IOException {
        Checkpoint checkpoint = source.cosigned().checkpoint(ledger, 0);
        List<VerifierKey> signers = new ArrayList<>();
        try {
            for (VerifierKey key : source.keys(ledger)) {
                if (key.origin().equals(checkpoint.origin()) && checkpoint.isSignedBy(key)) {
                    signers.add(key);
                }
            }
        } catch (ProofException e) {
            throw new IOException("the checkpoint of the database is invalid: " + e.getMessage(), e);
        }
        if (signers.isEmpty()) {
            throw new IOException("no key that the database lists has signed its checkpoint: nothing can be proved");
        }
        return signers;
    }

    /**
     * Throws before a write if none of a ledger's active keys is trusted, because the write could then not be verified.
     * The check costs a request for the keys, which is acceptable because a command writes only once. It also works for
     * a directory and an older server.
     */
    void requireSigningKey(Database db, LedgerId ledger) throws IOException {
        List<LedgerKey> listed = db instanceof RemoteDatabase server
                ? server.execute(new ProofCalls(ledger.equals(firstLedger) ? null : ledger, false).keys())
                : db.proofs().keys();
        List<VerifierKey> active =
                listed.stream().filter(LedgerKey::active).map(LedgerKey::key).toList();
        if (Collections.disjoint(active, trusted.keys().currentKeys())) {
            throw new IOException("nothing was written, because no trusted key signs for ledger " + ledger
                    + ". Signed by another key, "
                    + active.stream().map(VerifierKey::keyId).collect(Collectors.joining(", "))
                    + ". That is a rotation or a forgery: ask the owner. --verifier-key specifies the trusted"
                    + " keys");
        }
    }

    TrustedDatabase trusted() {
        return trusted;
    }

    /**
     * An action on an open database. {@code cannotSign} is the error message for when a new checkpoint is needed, or
     * null if the database is open for writing.
     */
    interface Work<T> {
        T with(Database db, @Nullable String cannotSign) throws IOException;
    }

    /**
     * Runs a verified read. If a directory's newest checkpoint does not cover every block, first tries to open the
     * directory for writing and sign a new one.
     */
    static <T> T reading(DatabaseProvider source, Work<T> work) throws IOException {
        String missing = "no signed checkpoint covers the entry yet, and none can be signed now";
        boolean covered = source.directory() == null
                || source.reading(db -> {
                    Checkpoint newest = db.proofs().newestCheckpoint();
                    return newest != null && newest.treeSize() > db.height();
                });
        String why = missing + ": try again";
        try {
            if (!covered) {
                source.signing(db -> db.proofs().checkpoint());
            }
        } catch (DatabaseInUseException e) {
            why = missing + ", because " + e.getMessage()
                    + ". A server or session signs one every minute and on shutdown: try again then";
        } catch (FileSystemException e) {
            if (!SigningSource.unwritable(e)) {
                throw e;
            }
            why = missing + ", because the directory cannot be written to: run 'checkpoint' where it can be written";
        }
        String cannotSign = why;
        return source.reading(db -> work.with(db, cannotSign));
    }

    /**
     * Stores the trusted keys in place of any earlier ones, and the server's ledger id. Prints the keys if the user has
     * neither specified nor seen them.
     */
    void remember() throws IOException {
        for (VerifierKey key : keyNotice == null ? List.<VerifierKey>of() : keys) {
            messages.note("ledger " + key.origin().ledgerId() + " " + keyNotice
                    + ". Compare it with the one that its owner gives you: " + key);
        }
        keyNotice = null;
        if (!trustStore.wereShown(firstLedger) || !keys.equals(trustStore.keys(firstLedger))) {
            trustStore.rememberKeys(firstLedger, keys);
        }
        if (address != null && trustStore.ledgerOf(address) == null) {
            trustStore.rememberLedger(address, firstLedger);
        }
    }

    /**
     * Adds to the command's JSON output the caveats that leave a result partly unproved. It uses the same names for
     * them as the Python and JavaScript clients. Returns the verdict unchanged.
     *
     * @param alsoAsked caveats beyond {@link #UNCHECKED} that matter for this particular query
     */
    static Verdict noted(CliSession session, Verdict verdict, Caveat... alsoAsked) {
        session.out()
                .unproved(verdict.unproved().stream()
                        .filter(caveat ->
                                UNCHECKED.contains(caveat) || List.of(alsoAsked).contains(caveat))
                        .map(caveat -> caveat.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                        .toList());
        return verdict;
    }

    /**
     * Prints to standard error what is proved, which keys signed it, and what is not proved.
     *
     * @param inPart the headline that replaces the check mark and {@code sentence} if {@link #noted} has recorded a
     *     caveat
     */
    static void print(CliSession session, String sentence, String inPart, Verdict verdict) throws IOException {
        ErrorOutput messages = session.messages();
        session.out().flush();
        boolean whole = session.out().unproved().isEmpty();
        messages.line(whole ? messages.style().good("✓") + " " + sentence : inPart);
        verdict.keys().forEach(key -> messages.line("  Signed by: " + key));
        verdict.unproved().forEach(caveat -> messages.line("  " + caveat.sentence()));
    }

    /**
     * Converts the failure of a call that has written nothing into the exception to report, or rethrows it. The
     * resulting exit code is never 1, so that a script cannot mistake the failure for an absent key.
     */
    static IOException failure(CliSession session, RuntimeException e) throws IOException {
        if (e instanceof RefusedException refused) {
            if (refused.isMissingMoment()) {
                throw new UsageException("--at: " + refused.detail());
            }
            return new IOException(refused.detail(), e);
        }
        if (e instanceof LedgerConflictException conflict) {
            return new IOException(describe(LedgerTrustStore.of(session.streams()), conflict), e);
        }
        if (e instanceof BlockDbClientException) {
            boolean unsigned =
                    e.getCause() instanceof ProofException cause && cause.step() == ProofException.Step.CHECKPOINT;
            return new IOException(
                    "the answer is not proved, so do not rely on any part of it: " + e.getMessage()
                            + (unsigned ? ". --verifier-key specifies the trusted keys" : ""),
                    e);
        }
        if (ErrorReport.of(e).code() == ExitCode.NO) {
            return new IOException(ErrorReport.of(e).message(), e);
        }
        throw e;
    }

    /**
     * Returns the exception for a write that could not be verified. If the cause is a conflicting history, saves the
     * conflicting checkpoint as evidence.
     */
    static IOException unproved(CliSession session, OutcomeUnknownException e) {
        String text = e.getMessage();
        if (e.getCause() instanceof LedgerConflictException conflict) {
            try {
                text += ". The cause is that " + describe(LedgerTrustStore.of(session.streams()), conflict);
            } catch (IOException unsaved) {
                text += ". The conflicting checkpoint could not be saved: " + unsaved.getMessage();
            }
        }
        return new IOException(text, e);
    }

    private static String describe(LedgerTrustStore trustStore, LedgerConflictException e) throws IOException {
        LedgerId ledger = e.remembered().origin().ledgerId();
        StringBuilder text = new StringBuilder("the history of this ledger was changed: "
                + CountFormat.format(e.remembered().treeSize(), "block") + " were seen before, and the "
                + CountFormat.format(e.received().treeSize(), "block")
                + " that it has now do not continue them. Either somebody rewrote the ledger, or an older backup was"
                + " restored: ask whoever runs the database. The evidence, two signed checkpoints: "
                + trustStore.checkpoint(ledger) + " (seen before) and "
                + trustStore.keepEvidence(ledger, e.received().note()) + " (now). ");
        for (VerifierKey key : e.convicted()) {
            text.append("Key ").append(key.keyId()).append(" signed both, which proves that it signed two histories. ");
        }
        return text + "To trust the history that it has now, remove the first of the two files";
    }
}
