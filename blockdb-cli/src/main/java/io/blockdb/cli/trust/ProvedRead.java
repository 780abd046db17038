package io.blockdb.cli.trust;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.TransactionDatabase;
import io.blockdb.cli.backend.TransactionDatabaseProvider;
import io.blockdb.cli.check.StateRows;
import io.blockdb.cli.options.CliSession;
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
 * A read with {@code --verified} or {@code --proved}: opens the database, saves the evidence, and prints the verdict.
 *
 * <p>Threading: one thread; used once.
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
     * @param proved whether it needs a proof of state, and not receipts
     * @param file gets the proof of state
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

    /** Lets a directory read what the proofs of a table lack, and shows the progress. */
    public static void prepare(CliSession session, Database db, TableName table) throws IOException {
        try (ProgressBar bar = new ProgressBar(session, "Proving")) {
            db.buildProofs(table, (done, total) -> {
                session.cancellation().check();
                bar.showWithTimeLeft(done, total, CountFormat.format(done, "entry"));
            });
        }
    }

    /** What was found. */
    public StateRows rows() {
        return rows;
    }

    /** The checked receipt of the last revision of a verified read, or null. */
    public @Nullable ProvedReceipt receipt() {
        return receipt;
    }

    /**
     * Hands each checked row to a visitor. The file of the evidence gets its name only when the answer is whole.
     *
     * @throws IOException also if the answer is not proved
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
            throw CheckedDatabase.failure(session, e);
        }
    }

    /** Only committed entries have receipts. So a transaction can verify one key that it has read and not changed. */
    private DatabaseProvider outsideOf(TransactionDatabaseProvider open) throws IOException {
        if (proved || question.kind() != StateQuestion.Kind.KEY || sequenceIn(open) != sequenceIn(open.outside())) {
            throw TransactionDatabase.refused();
        }
        return open.outside();
    }

    /** The sequence of the key's entry, or a number that no entry has. */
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
        return CheckedDatabase.noted(session, read.verdict());
    }

    /** Says on standard error what is proved, by whom, and what is not. */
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
