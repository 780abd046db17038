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
 * A database for {@code --verified} and {@code --proved}. It chooses the keys that count, remembers them after a
 * verdict, and prints verdicts and failures. {@link TrustedDatabase} does all checks.
 *
 * <p>Threading: one thread; for one command.
 */
final class CheckedDatabase {
    /** With these, a result is open. The others follow from the question, or a row's state shows them. */
    private static final Set<Caveat> UNCHECKED =
            Set.of(Caveat.TIME, Caveat.EXPIRY, Caveat.GAPS, Caveat.DELETES, Caveat.OTHER_WRITES, Caveat.AUTHOR);

    /** Follows each proved list of changes, so that a proxy gains nothing by dropping the warnings of breaks. */
    static final String BREAKS_UNPROVED =
            "  Not proved: that every change has reached the ledger. Only 'evidence' has the breaks under a signature.";

    private final ErrorOutput messages;
    private final LedgerTrustStore memory;
    private final @Nullable String address;
    private final LedgerId first;
    private final List<VerifierKey> keys = new ArrayList<>();
    private final TrustedDatabase trusted;

    /** What the user must be told about each key; null if the keys are named, or were shown before. */
    private @Nullable String warning;

    /**
     * @param named the keys of {@code --verifier-key}; may be empty
     * @param cannotSign as in {@link DirectoryProofs}
     */
    CheckedDatabase(CliSession session, Database db, List<VerifierKey> named, @Nullable String cannotSign)
            throws IOException {
        this.messages = session.messages();
        this.memory = LedgerTrustStore.of(session.streams());
        this.address = db instanceof RemoteDatabase server ? server.address() : null;
        UntrustedEvidenceSource source =
                db instanceof RemoteDatabase server ? proofs(server) : new DirectoryProofs(db, cannotSign);
        List<VerifierKey> listed = source.keys(null);
        if (listed.isEmpty()) {
            throw new IOException("the database lists no key that signs for it: nothing can be proved");
        }
        this.first = listed.get(0).origin().ledgerId();
        checkServer();
        keys.addAll(!named.isEmpty() ? named : memory.wereShown(first) ? memory.keys(first) : List.of());
        if (keys.isEmpty()) {
            addUnshownKeys(source);
        }
        if (keys.stream().noneMatch(key -> key.origin().ledgerId().equals(first))) {
            throw new IOException((named.isEmpty() ? "the remembered key" : "the key of --verifier-key")
                    + " belongs to ledger " + keys.get(0).origin().ledgerId() + ", and the database is ledger " + first
                    + ". Nothing is shown");
        }
        try {
            Keyring keyring = new Keyring(List.of(new Signer(keys)), 1);
            this.trusted = new TrustedDatabase(keyring, memory.checkpoints(first), memory::checkpoints, source);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--verifier-key: " + e.getMessage());
        }
        if (db instanceof RemoteDatabase server) {
            server.ownWrites().forEach(this::wrote);
        }
        if (!trusted.all().get(0).equals(first)) {
            throw new IOException("the server lists the keys of ledger " + first + ", which is not its first shard");
        }
    }

    /** Makes this command's reads at least as new as an earlier write of its session. */
    private void wrote(WriteResult written) {
        LedgerId ledger = VerifiedWrite.ledger(written);
        trusted.wrote(ledger == null ? first : ledger, written.commit().height(), written.transaction());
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

    /** Refuses a server that serves another ledger than before: it could hide a changed history that way. */
    private void checkServer() throws IOException {
        LedgerId before = address == null ? null : memory.ledgerOf(address);
        if (address != null && before != null && !before.equals(first)) {
            throw new IOException(address + " served ledger " + before + " before, and serves ledger " + first
                    + " now. Nothing is shown. If another database is served there on purpose, remove "
                    + memory.server(address));
        }
    }

    /** Takes the keys that an earlier release has remembered. Without any, it takes those that sign now. */
    private void addUnshownKeys(UntrustedEvidenceSource source) throws IOException {
        Receipt layout = source.layout();
        List<LedgerId> ledgers =
                layout == null ? List.of(first) : TrustedDatabase.layout(layout).ledgers();
        boolean known = !memory.keys(first).isEmpty();
        warning = known
                ? "has a remembered key that you may not have seen"
                : "is seen for the first time: its key is trusted from now on";
        for (LedgerId ledger : ledgers) {
            for (VerifierKey key :
                    known ? memory.keys(ledger) : signers(source, ledger.equals(first) ? null : ledger)) {
                if (!keys.contains(key)) {
                    keys.add(key);
                }
            }
        }
    }

    /** The list of the database only spells out the keys whose signatures a cosigned checkpoint has. */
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
     * Refuses a write that no trusted key could sign. A command writes once, so it asks for the keys itself. That also
     * works with a directory and an older server.
     */
    void requireSigningKey(Database db, LedgerId ledger) throws IOException {
        List<LedgerKey> listed = db instanceof RemoteDatabase server
                ? server.execute(new ProofCalls(ledger.equals(first) ? null : ledger, false).keys())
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

    /** The work of a command on a database, with the reason why that cannot sign, or null. */
    interface Work<T> {
        T with(Database db, @Nullable String cannotSign) throws IOException;
    }

    /** Opens a directory for writing only if its newest checkpoint lacks a block, and if that is possible. */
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

    /** Remembers the keys, which replace all earlier ones, and shows those that the user has not named or seen. */
    void remember() throws IOException {
        for (VerifierKey key : warning == null ? List.<VerifierKey>of() : keys) {
            messages.note("ledger " + key.origin().ledgerId() + " " + warning
                    + ". Compare it with the one that its owner gives you: " + key);
        }
        warning = null;
        if (!memory.wereShown(first) || !keys.equals(memory.keys(first))) {
            memory.rememberKeys(first, keys);
        }
        if (address != null && memory.ledgerOf(address) == null) {
            memory.rememberLedger(address, first);
        }
    }

    /**
     * Tells the command's JSON what could not be checked, in the words of the Python and JavaScript clients.
     *
     * @param alsoAsked what this question needs, although others do not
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
     * Says on standard error what is proved, by whom, and what is not.
     *
     * @param inPart replaces the tick and the sentence if {@link #noted} has found something unchecked
     */
    static void print(CliSession session, String sentence, String inPart, Verdict verdict) throws IOException {
        ErrorOutput messages = session.messages();
        session.out().flush();
        boolean whole = session.out().unproved().isEmpty();
        messages.line(whole ? messages.style().good("✓") + " " + sentence : inPart);
        verdict.keys().forEach(key -> messages.line("  Signed by: " + key));
        verdict.unproved().forEach(caveat -> messages.line("  " + caveat.sentence()));
    }

    /** The failure of a call that has written nothing. Its exit code is never that of an absent key. */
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

    /** The failure of a write that is not proved. If it has met another history, the evidence of that is kept. */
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

    private static String describe(LedgerTrustStore memory, LedgerConflictException e) throws IOException {
        LedgerId ledger = e.remembered().origin().ledgerId();
        StringBuilder text = new StringBuilder("the history of this ledger was changed: "
                + CountFormat.format(e.remembered().treeSize(), "block") + " were seen before, and the "
                + CountFormat.format(e.received().treeSize(), "block")
                + " that it has now do not continue them. Either somebody rewrote the ledger, or an older backup was"
                + " restored: ask whoever runs the database. The evidence, two signed checkpoints: "
                + memory.checkpoint(ledger) + " (seen before) and "
                + memory.keepEvidence(ledger, e.received().note()) + " (now). ");
        for (VerifierKey key : e.convicted()) {
            text.append("Key ").append(key.keyId()).append(" signed both, which proves that it signed two histories. ");
        }
        return text + "To trust the history that it has now, remove the first of the two files";
    }
}
