package io.blockdb.cli.proofs;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.database.DatabaseProvider;
import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.client.LedgerConflictException;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.StaleCheckpointException;
import io.blockdb.client.TrustedLedger;
import io.blockdb.client.UnprovedException;
import io.blockdb.db.Revision;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryKey;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One ledger of a {@link VerifiedRead}: accepts a value only with a valid receipt, whose checkpoint continues the one
 * remembered for this user. Only this class and {@link LedgerTrustStore} load the client's classes for trusted ledgers, so
 * that other commands start faster.
 *
 * <p>Threading: one thread; used once.
 */
final class VerifiedLedger {
    private final CliSession session;
    private final DatabaseProvider source;
    private final SigningSource signing;
    private final LedgerTrustStore memory;
    private final LedgerId ledgerId;
    private final TrustedLedger ledger;

    VerifiedLedger(CliSession session, DatabaseProvider source, LedgerTrustStore memory, CheckpointVerifier signers) {
        this.session = session;
        this.source = source;
        this.signing = new SigningSource(source, session.messages());
        this.memory = memory;
        this.ledgerId = signers.origin().ledgerId();
        this.ledger = new TrustedLedger(signers, memory.checkpoints(ledgerId), new CheckpointSource());
    }

    /** Gets checkpoints and consistency proofs from the database. */
    private final class CheckpointSource implements TrustedLedger.Source {
        @Override
        public Checkpoint checkpoint(long atLeast) {
            try {
                return signing.checkpoint(atLeast);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public @Nullable GrowthProof growth(long from, long to) {
            try {
                return new GrowthProof(source.reading(db -> db.proofs().consistency(from, to)), null);
            } catch (IllegalArgumentException e) {
                return null; // the ledger does not have that many blocks
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Returns the revision as its receipt proves it, or null if it is not proved; then an error was printed. */
    @Nullable
    Entry proved(Entry read) throws IOException {
        Revision found = read.revision();
        Entry.Author named = read.author();
        try {
            Checkpoint before = ledger.remembered();
            EntryKey asked = new EntryKey(found.sequence(), found.table(), found.key());
            Receipt receipt = Objects.requireNonNull(signing.receipt(db -> asked));
            ProvedReceipt proved = ledger.check(receipt, before);
            ProvedEntry entry = proved.entry();
            byte[] value = entry.value();
            if (!asked.isAnsweredBy(receipt) || value == null) {
                session.messages().error("the receipt does not belong to this key and value. The value is not shown");
                return null;
            }
            return new Entry(
                    new Revision(
                            entry.table(),
                            entry.key(),
                            entry.sequence(),
                            Revision.State.PRESENT,
                            value,
                            entry.expiresAt(),
                            -1),
                    ledgerId.toString(),
                    new BlockRef(entry.height(), MerkleTree.leafHash(receipt.header()), entry.timestamp()),
                    named != null && named.id().equals(entry.author())
                            ? named
                            : new Entry.Author(entry.author(), null));
        } catch (LedgerConflictException e) {
            report(e);
        } catch (StaleCheckpointException | UnprovedException e) {
            report(e);
        }
        return null;
    }

    LedgerId id() {
        return ledgerId;
    }

    /** Where this ledger's proofs come from. */
    DatabaseProvider source() {
        return source;
    }

    /** The number of blocks that this user has seen before. */
    long seenBlocks() {
        Checkpoint remembered = ledger.remembered();
        return remembered == null ? 0 : remembered.treeSize();
    }

    /** Whether the ledger continues the remembered checkpoint. If not, an error was printed. */
    boolean continues() throws IOException {
        return passes(ledger::newest);
    }

    /** Whether the remembered history has the entry of a receipt. If not, an error was printed. */
    boolean has(Receipt receipt) throws IOException {
        return passes(() -> ledger.check(receipt, null));
    }

    private boolean passes(Runnable check) throws IOException {
        try {
            check.run();
            return true;
        } catch (LedgerConflictException e) {
            report(e);
        } catch (StaleCheckpointException | UnprovedException e) {
            report(e);
        }
        return false;
    }

    private void report(RuntimeException e) {
        session.messages().error(e.getMessage() + ". Nothing is shown");
        if (e instanceof UnprovedException) {
            session.messages()
                    .line("If the key of the ledger was changed, ask its owner for the new one and give it with"
                            + " --verifier-key.");
        }
    }

    private void report(LedgerConflictException e) throws IOException {
        ErrorOutput messages = session.messages();
        messages.error("the history of this ledger was changed: "
                + CountFormat.format(e.remembered().treeSize(), "block")
                + " were seen before, and the "
                + CountFormat.format(e.received().treeSize(), "block")
                + " that it has now do not continue them. Nothing is shown");
        messages.line(
                "Either somebody rewrote the ledger, or an older backup was restored: ask whoever runs the database.");
        messages.line("The evidence, two signed checkpoints: "
                + Text.printable(memory.checkpoint(ledgerId).toString()) + " (seen before) and "
                + Text.printable(
                        memory.keepEvidence(ledgerId, e.received().note()).toString()) + " (now).");
        for (VerifierKey key : e.convicted()) {
            messages.line("Key " + key.keyId() + " signed both, which proves that it signed two histories.");
        }
        messages.line("To trust the history that it has now, remove the first of the two files.");
    }
}
