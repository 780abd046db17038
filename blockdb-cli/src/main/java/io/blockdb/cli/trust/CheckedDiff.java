package io.blockdb.cli.trust;

import io.blockdb.access.Principal;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.TransactionDatabase;
import io.blockdb.cli.backend.TransactionDatabaseProvider;
import io.blockdb.cli.check.StateRows;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.client.AsOf;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Verdict;
import io.blockdb.client.trust.DiffRead;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.proof.VerifierKey;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --verified} and {@code --proved} options of the {@code diff} command, and the verified read that they
 * request.
 */
public final class CheckedDiff {
    @Option(
            names = "--verified",
            description = "Verify each change with receipts. Does not prove that the list is complete.")
    private boolean verified;

    @Option(
            names = "--proved",
            description = "Also prove that the list of changes is complete. Requires a proved table.")
    private boolean proved;

    @Option(
            names = "--verifier-key",
            paramLabel = "VKEY",
            split = TrustedKeys.SEPARATOR,
            splitSynopsisLabel = ",",
            description = "The trusted public keys or key list for checking proofs; default: the keys stored by the"
                    + " previous check.")
    private List<String> verifierKeys = new ArrayList<>();

    /** Returns whether {@code --verified} or {@code --proved} is given. */
    public boolean asked() {
        return ProvedOptions.asked(verified, proved, verifierKeys);
    }

    /**
     * The outcome of a verified diff, apart from its records.
     *
     * @param gaps reports the fields that {@code --where} could not compare
     */
    public record Result(Verdict verdict, DiffTotals gaps) {}

    /**
     * Runs a verified diff.
     *
     * @param records receives each verified record, and a function that returns the record's verified value for a
     *     sequence
     */
    public Result run(
            CliSession session,
            DatabaseProvider source,
            @Nullable AsOf from,
            AsOf to,
            DiffQuery query,
            BiConsumer<RecordChange, LongFunction<RecordChange.@Nullable Value>> records)
            throws IOException {
        if (source instanceof TransactionDatabaseProvider) {
            throw TransactionDatabase.refused();
        }
        List<VerifierKey> keys = TrustedKeys.current("--verifier-key", verifierKeys);
        CheckedDatabase.Work<Result> work = (db, cannotSign) -> {
            CheckedDatabase checked = new CheckedDatabase(session, db, keys, cannotSign);
            if (proved) {
                ProvedRead.prepare(session, db, query.table());
            }
            DiffRead read = new DiffRead(
                    checked.trusted(), from, to, query, session.clock().instant());
            Consumer<RecordChange> changes =
                    change -> records.accept(change, sequence -> read.value(change.key(), sequence));
            Verdict verdict = proved ? read.proved(changes) : read.verified(changes);
            checked.remember();
            if (!proved) {
                UnknownTable.refuse(db, query.table());
            }
            return new Result(
                    query.kinds().contains(RecordChange.Kind.ERASED)
                            ? CheckedDatabase.noted(session, verdict, Verdict.Caveat.ERASURES)
                            : CheckedDatabase.noted(session, verdict),
                    read.gaps());
        };
        try {
            return proved ? source.signing(db -> work.with(db, null)) : CheckedDatabase.reading(source, work);
        } catch (RuntimeException e) {
            if (e instanceof RefusedException refused && refused.isMissingMoment()) {
                throw new UsageException("--from or --to: " + refused.detail());
            }
            ProvedRead.refuseUnknownTable(source, query.table(), e);
            throw CheckedDatabase.failure(session, e);
        }
    }

    /** Prints to standard error what is proved, which keys signed it, and what is not proved. */
    public void printSummary(CliSession session, DiffQuery query, Verdict verdict) throws IOException {
        String by = query.authors().isEmpty() ? "" : by(query.authors().get(0));
        String what = " of table " + Text.printable(query.table() + by) + ", as it is "
                + StateRows.when(List.copyOf(verdict.heights().values()), -1);
        String sentence = (proved ? "These are all such recorded changes" : "Receipts verify these changes") + what;
        String inPart = session.out().unproved().equals(List.of("sums"))
                ? "The sums lack unreadable values" + what
                : "The list may lack changes" + what + ": " + why(verdict);
        CheckedDatabase.print(session, sentence, inPart, verdict);
        if (proved) {
            session.messages().line(CheckedDatabase.BREAKS_UNPROVED);
        }
    }

    private String why(Verdict verdict) {
        if (verdict.unproved().contains(Verdict.Caveat.GAPS)) {
            return "--where could not compare all values";
        } else if (verdict.unproved().contains(Verdict.Caveat.AUTHOR)) {
            return "principals have made other changes, and their names are not proved";
        }
        return proved ? "no proof shows that all erasures are listed" : "the time of a block is not proved";
    }

    /**
     * Returns a phrase that explains how the author filter was interpreted. Receipts contain principals' ids but not
     * their names, so in a verified diff a name never matches a principal.
     */
    private static String by(String author) {
        return Principal.isId(author)
                ? " by the principal " + author + " (not by an end user with this id)"
                : " with the recorded author or end user '" + author + "' (not by a principal with this name)";
    }
}
