package io.blockdb.cli.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.ServerTexts;
import io.blockdb.cli.backend.TransactionDatabase;
import io.blockdb.cli.backend.TransactionDatabaseProvider;
import io.blockdb.cli.check.StateRows;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.client.AsOf;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.Verdict;
import io.blockdb.client.trust.CheckedRead;
import io.blockdb.client.trust.ReceiptRead;
import io.blockdb.client.trust.StateRead;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One read with {@code --verified} or {@code --proved}. It opens the database, verifies each row, optionally saves the
 * state proof to a file, and prints the verdict.
 *
 * <p>Threading: not thread-safe. An instance is used once.
 */
public final class ProvedRead {
    private final CliSession session;
    private final DatabaseProvider source;
    private final List<VerifierKey> keys;
    private final StateQuestion question;
    private final AsOf asOf;
    private final boolean proved;
    private final @Nullable Path file;
    private final StateRows rows;
    private @Nullable Verdict verdict;
    private @Nullable ProvedReceipt receipt;
    private List<LedgerId> shards = List.of();

    /**
     * Creates a read, which {@link #run} performs.
     *
     * @param proved true to verify a state proof, false to verify only receipts
     * @param file the file to which the state proof is saved, or null
     */
    ProvedRead(
            CliSession session,
            DatabaseProvider source,
            List<VerifierKey> keys,
            StateQuestion question,
            AsOf asOf,
            boolean proved,
            @Nullable Path file) {
        this.session = session;
        this.source = source;
        this.keys = keys;
        this.question = question;
        this.asOf = asOf;
        this.proved = proved;
        this.file = file;
        this.rows = new StateRows(question, asOf.expiryTime(session.clock().instant()), true);
    }

    /**
     * Brings a table's state proofs up to date with the ledger if the database is a local directory, and shows a
     * progress bar.
     */
    public static void prepare(CliSession session, Database db, TableName table) throws IOException {
        try (ProgressBar bar = new ProgressBar(session, "Proving")) {
            db.buildProofs(table, (done, total) -> {
                session.cancellation().check();
                bar.showWithTimeLeft(done, total, CountFormat.format(done, "entry"));
            });
        }
    }

    /** Returns the formatter of the result, which counts the rows read so far. */
    public StateRows rows() {
        return rows;
    }

    /**
     * Returns the verified receipt of the last revision that a {@code --verified} read returned, or null if there is
     * none.
     */
    public @Nullable ProvedReceipt receipt() {
        return receipt;
    }

    /**
     * Performs the read, and passes each verified row to a visitor. The proof file appears under its name only once the
     * whole result is verified.
     *
     * @throws IOException if the read or its verification fails
     */
    public void run(StateRows.Visitor visitor) throws IOException {
        if (file == null) {
            read(visitor, null);
            return;
        }
        try (AtomicOutputFile part = new AtomicOutputFile(file).removedOnExit()) {
            read(visitor, lines(part.out()));
            part.complete();
        }
    }

    private static Consumer<String> lines(OutputStream out) {
        return line -> {
            try {
                out.write((line + "\n").getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    private void read(StateRows.Visitor visitor, @Nullable Consumer<String> evidence) throws IOException {
        DatabaseProvider committed = source instanceof TransactionDatabaseProvider open ? outsideOf(open) : source;
        try {
            verdict = proved
                    ? committed.signing(db -> read(db, null, visitor, evidence))
                    : CheckedDatabase.reading(committed, (db, cannotSign) -> read(db, cannotSign, visitor, null));
        } catch (RuntimeException e) {
            refuseUnknownTable(committed, question.table(), e);
            throw CheckedDatabase.failure(session, e);
        }
    }

    /** Throws if a state proof has failed because its table does not exist. The failure itself says "not proved". */
    static void refuseUnknownTable(DatabaseProvider source, TableName table, RuntimeException failure)
            throws IOException {
        if (ServerTexts.saysTableIsNotProved(failure)) {
            source.reading(db -> {
                UnknownTable.refuse(db, table);
                return table;
            });
        }
    }

    /**
     * Returns the committed database behind an open transaction, because only committed entries have receipts. Throws
     * unless this is a {@code --verified} read of one key whose entry is the same inside and outside the transaction.
     */
    private DatabaseProvider outsideOf(TransactionDatabaseProvider open) throws IOException {
        if (proved || question.kind() != StateQuestion.Kind.KEY || sequenceIn(open) != sequenceIn(open.outside())) {
            throw TransactionDatabase.refused();
        }
        return open.outside();
    }

    /** Returns the sequence of the queried key's current entry, or {@code Long.MIN_VALUE} if the key is absent. */
    private long sequenceIn(DatabaseProvider provider) throws IOException {
        return provider.reading(db -> {
            Entry entry = db.now().get(question.table(), question.key(), EntryDetail.VALUE);
            return entry == null ? Long.MIN_VALUE : entry.revision().sequence();
        });
    }

    private Verdict read(
            Database db, @Nullable String cannotSign, StateRows.Visitor visitor, @Nullable Consumer<String> evidence)
            throws IOException {
        CheckedDatabase checked = new CheckedDatabase(session, db, keys, cannotSign);
        if (proved) {
            prepare(session, db, question.table());
        }
        CheckedRead read = proved
                ? new StateRead(checked.trusted(), question, asOf, rows.now(), evidence)
                : new ReceiptRead(checked.trusted(), question, asOf, rows.now());
        for (ProvedRevision revision : read.begin()) {
            session.cancellation().check();
            rows.add(revision, visitor);
        }
        ProvedRevision absent = read.last();
        if (absent != null && rows.count() == 0) {
            rows.add(absent, visitor);
        }
        receipt = read instanceof ReceiptRead receipts ? receipts.receipt() : null;
        shards = checked.trusted().all();
        checked.remember();
        if (!proved && rows.count() == 0) {
            UnknownTable.refuseCheck(db, question.table());
        }
        return CheckedDatabase.noted(session, read.verdict());
    }

    /** Prints to standard error what is proved, which keys signed it, and what is not proved. */
    public void printSummary() throws IOException {
        Verdict found = Objects.requireNonNull(verdict, "the read has not ended");
        int shard = shards.size() == 1
                ? -1
                : shards.indexOf(found.heights().keySet().iterator().next());
        String when = StateRows.when(List.copyOf(found.heights().values()), shard);
        String sentence = proved ? rows.sentence(when) : rows.verifiedSentence(when);
        CheckedDatabase.print(session, sentence, "Open: a part of the answer " + when + " is not proved", found);
        if (proved && question.kind() == StateQuestion.Kind.HISTORY) {
            session.messages().line(CheckedDatabase.BREAKS_UNPROVED);
        }
    }
}
