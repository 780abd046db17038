package io.blockdb.cli.prove;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.PendingCount;
import io.blockdb.cli.backend.ServerTexts;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.check.Disclosures;
import io.blockdb.cli.check.EvidenceRows;
import io.blockdb.cli.check.QuestionOptions;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.PeriodOptions;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.AsOf;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ApiProblem;
import io.blockdb.client.wire.CallException;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.evidence.Answer;
import io.blockdb.evidence.AnswerRow;
import io.blockdb.evidence.AnswerSummary;
import io.blockdb.evidence.Coverage;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.RevealedKey;
import io.blockdb.evidence.Verdict;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Encoding;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code evidence} command, which writes an evidence file: one HTML file with a query result or record histories,
 * and their proofs.
 */
@Command(
        name = "evidence",
        description = "Write an HTML audit report that can be verified offline.",
        footer = {
            "",
            "The evidence file contains the records, their proofs, the anchors and a verifier, up to 16 MiB. Use",
            "'check' to verify it against an independently obtained public key. Creating the file requires a new",
            "signature, so the data directory is opened for writing; if a server is running on it, use --url.",
            "",
            "With only KEY, --prefix or --table, the file contains complete record histories. With a period or a",
            "filter, it contains the query and only its result. The query type is 'diff' with --from or --to, 'log'",
            "with --reference or --key-contains, and 'find' otherwise. The command prints the verdict that 'check'",
            "will report, and may write totals to the ledger for the proof.",
            "",
            "A diff counts and sums the net effect on each record, including other authors' changes. For what one user",
            "did, add --question log to --author.",
            "",
            "The completeness proof of a proved table discloses the keys of some other records. The command lists",
            "those keys.",
            "",
            "Exit code 1: no file was written.",
            "",
            "Examples:",
            "  blockdb-cli evidence --table payments --from 2026-03-31 --sum total --output late.html",
            "  blockdb-cli evidence --table payments --where 'total > 900' --output large.html",
            "  blockdb-cli evidence --table payments --question log --author ann --output ann.html",
            "  blockdb-cli evidence invoice-17 --output invoice-17.html",
            "  blockdb-cli evidence --table payments --prefix 2026-03/ --output march.html"
        })
public final class EvidenceCommand extends BaseCommand {
    /**
     * How far the contents of a file about the current state may lag behind the file's creation time without causing a
     * note, in microseconds.
     */
    private static final long LATE_MICROS = TimeUnit.HOURS.toMicros(1);

    @Parameters(index = "0", arity = "0..1", paramLabel = "KEY", description = "The key of one record.")
    private @Nullable String key;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Include all records with this key prefix.")
    private @Nullable String prefix;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY and --prefix: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Option(
            names = "--without-completeness",
            description = "Omit the completeness proof, which discloses the keys of some other records.")
    private boolean withoutCompleteness;

    @Mixin
    private TableOption table;

    @Mixin
    private PeriodOptions period;

    @Option(
            names = "--at",
            paramLabel = "MOMENT",
            converter = AtOption.Converter.class,
            description = "The point in time for a 'find' query; default: now.")
    private @Nullable AtOption at;

    @Mixin
    private QuestionOptions filters;

    @Option(names = "--sum", paramLabel = "FIELDS", description = "The fields to sum.")
    private String sum = "";

    @Option(
            names = "--group-by",
            paramLabel = "FIELDS",
            description = "Group the sums of a 'find' query by these fields.")
    private String groupBy = "";

    @Option(names = "--allow-empty", description = "Write the file even if the result is empty.")
    private boolean allowEmpty;

    @Option(
            names = "--format",
            paramLabel = "VERSION",
            description = "Write an older file format: 3 for release 0.4.0, or 2 for release 0.3.0. Format 2 includes"
                    + " complete histories even for a period.")
    private @Nullable Integer format;

    @Option(
            names = "--yes",
            description = "Do not prompt before including unchanged records (--format 2) or uncompared ones"
                    + " (--changed-field).")
    private boolean yes;

    @Option(
            names = "--output",
            required = true,
            paramLabel = "FILE",
            description = "The output file. An existing file is overwritten.")
    private Path file;

    @Override
    public Integer call() throws IOException {
        EvidenceSelection requested = selection();
        ReceiptFile.check("--output", file);
        boolean needsQuestion =
                filters.given() || at != null || !sum.isEmpty() || !groupBy.isEmpty() || (allowEmpty && period.given());
        boolean onlyHistories = format != null && format == 2;
        if (onlyHistories && needsQuestion) {
            throw new UsageException(
                    "a file of --format 2 has only a KEY or --prefix, --from and --to: leave out --format");
        }
        if (format != null && format != 2 && format != 3) {
            throw new UsageException("--format takes 2 or 3, not " + format + ": for the newest, leave out --format");
        }
        AsOf start = period.start(messages());
        // A period that starts now is empty, so it needs no query; writeHistories reports that nothing changed.
        if (needsQuestion || (!onlyHistories && period.given() && !AsOf.NOW.equals(start))) {
            try {
                return writeAnswer(
                        filters.question(
                                requested,
                                start == null ? null : start.point(),
                                period.given() ? period.end().point() : null,
                                at == null ? null : AtOption.asOf(at).point(),
                                Map.of("sum", sum, "group_by", groupBy)),
                        !withoutCompleteness);
            } catch (NoSuchMomentException e) {
                throw new UsageException((at == null ? "--from or --to: " : "--at: ") + e.getMessage());
            } catch (CallException e) {
                ApiProblem problem = e.problem();
                if (problem != null && problem.isMissingMoment()) {
                    throw new UsageException((at == null ? "--from or --to: " : "--at: ") + problem.message());
                }
                if (problem == null || !problem.isUnknownRoute()) {
                    throw e;
                }
                if (needsQuestion) {
                    throw new IOException(
                            "the server is too old to record a question: upgrade it, or ask only with a KEY or --prefix, --from and --to",
                            e);
                }
                messages().note("the server is too old to record a question, so the file has whole histories");
            }
        }
        return writeHistories(requested, start);
    }

    /**
     * Creates, verifies and saves an evidence file with a query's result, and returns the exit code.
     *
     * @param complete whether to request the completeness proof
     */
    private int writeAnswer(EvidenceQuestion question, boolean complete) throws IOException {
        DatabaseProvider source = database();
        byte[] bytes = source.signing(db -> {
            if (db instanceof RemoteDatabase server) {
                // Let the server check that the table exists, because only the server can distinguish a missing table
                // from a missing permission.
                return PendingCount.repeat(() -> fetch(
                        server,
                        withBreaks ->
                                ProofCalls.evidence(question.table(), parameters(question), complete, withBreaks)));
            }
            UnknownTable.refuse(db, question.table());
            return PendingCount.repeat(() -> embedded(db)
                    .evidence(Objects.requireNonNull(source.directory()), question, complete, format == null));
        });
        Evidence evidence = verifyNewFile(bytes, question.wholeTable(), question);
        int others = evidence.revealedRecords().size();
        if (others > 0) {
            String found = "the server's file has " + CountFormat.format(others, "record") + " outside the answer";
            if (!complete) {
                throw new IOException(found + ", so nothing was written: upgrade all servers, and ask again");
            }
            // A server of release 0.5.0 includes records outside the result only for the completeness proof, so retry
            // without that proof.
            messages().warning(found + ", so it is made again without the proof of completeness: upgrade all servers");
            return writeAnswer(question, false);
        }
        Answer answer = Objects.requireNonNull(evidence.answer());
        if (!allowEmpty && AnswerRow.of(answer).isEmpty()) {
            messages().notes(source.reading(db -> notes(db, question)));
            messages()
                    .note("the query matched no records, so no file was written. For evidence of an empty result,"
                            + " add --allow-empty");
            return ExitCode.NO;
        }
        if (!mayDiscloseUncompared(new AnswerSummary(answer))) {
            messages().note("no file was written");
            return ExitCode.NO;
        }
        save(bytes, evidence);
        return ExitCode.DONE;
    }

    /** Warns of records that are in the file although their field may be unchanged, and asks a user at a terminal. */
    private boolean mayDiscloseUncompared(AnswerSummary summary) throws IOException {
        if (summary.uncompared().isEmpty()) {
            return true;
        }
        String warning = EvidenceRows.uncompared(summary) + ". The file discloses their values too. To leave them out,"
                + " narrow the question, for example with --where";
        if (!yes && Confirmation.canAsk(session())) {
            return Confirmation.askOrContinue(session(), List.of(warning), "Save the file with these records?");
        }
        messages().warning(warning);
        return true;
    }

    /**
     * Returns the warnings that may explain an empty query result. They are normally part of the evidence file, but no
     * file is written for an empty result.
     */
    private static ReadNotes notes(Database db, EvidenceQuestion question) throws IOException {
        ReadPoint to = EvidenceQuestion.point(question.to());
        if (question.kind() == EvidenceQuestion.Kind.FIND) {
            boolean sinceExpired = question.parameters().containsKey("since_expired");
            return db.notes().ofRange(question.table(), to.sinceExpired(sinceExpired), question.range());
        }
        ReadPoint from = question.from() == null ? null : EvidenceQuestion.point(question.from());
        return db.notes().ofChanges(question.table(), from, to);
    }

    /**
     * Fetches an evidence file from a server. If the server rejects format 4, as release 0.4.0 does, requests the older
     * format.
     *
     * @param calls builds the request; its argument is whether to request format 4, which reports recording gaps
     */
    private byte[] fetch(RemoteDatabase server, Function<Boolean, ApiCall<byte[]>> calls) throws IOException {
        try {
            return server.execute(calls.apply(format == null));
        } catch (IllegalArgumentException e) {
            if (!ServerTexts.saysVersionIsUnknown(e)) {
                throw e;
            }
            return server.execute(calls.apply(false));
        }
    }

    private static Map<String, @Nullable String> parameters(EvidenceQuestion question) {
        Map<String, @Nullable String> all = new TreeMap<>(question.parameters());
        all.put("question", question.kind().toString());
        all.put("from", EvidenceQuestion.point(question.from()).text());
        all.put(
                question.kind() == EvidenceQuestion.Kind.FIND ? "at" : "to",
                EvidenceQuestion.point(question.to()).text());
        return all;
    }

    private static EmbeddedDatabase embedded(Database db) {
        if (db instanceof EmbeddedDatabase directory) {
            return directory;
        }
        throw new UsageException("evidence does not work in a transaction: commit or roll back first");
    }

    private int writeHistories(EvidenceSelection requested, @Nullable AsOf start) throws IOException {
        DatabaseProvider source = database();
        ChangedRecords changed = period.given() ? source.reading(db -> changed(db, requested, start)) : null;
        if (changed != null && changed.count() == 0) {
            messages()
                    .notes(source.reading(db -> db.notes()
                            .ofChanges(
                                    requested.table(),
                                    start == null ? null : start.point(),
                                    period.end().point())));
            messages().note("no such record has changed in this period, so no file was written");
            return ExitCode.NO;
        }
        EvidenceSelection selection = changed == null ? requested : changed.cover();
        byte[] bytes = source.signing(db -> PendingCount.repeat(() -> {
            if (db instanceof RemoteDatabase server) {
                return fetch(
                        server,
                        withBreaks -> ProofCalls.evidence(
                                selection.table(),
                                selection.oneKey(),
                                selection.key(),
                                !withoutCompleteness,
                                withBreaks));
            }
            return embedded(db)
                    .evidence(
                            Objects.requireNonNull(source.directory()),
                            selection,
                            !withoutCompleteness,
                            format == null);
        }));
        Evidence evidence = verifyNewFile(bytes, selection, null);
        if (changed != null && !confirmed(new EvidenceRows(evidence), changed.count())) {
            messages().note("no file was written");
            return ExitCode.NO;
        }
        save(bytes, evidence);
        if (changed != null) {
            out().line("The file says nothing about changes of other records.");
            long unchanged = new EvidenceRows(evidence).records() - changed.count();
            if (unchanged > 0) {
                out().flush();
                messages()
                        .warning("the file has the keys and values of " + CountFormat.format(unchanged, "record")
                                + " that did not change in this period. To leave them out, "
                                + (Objects.equals(format, 2) ? "do not use --format 2" : "upgrade the server"));
            }
        }
        return ExitCode.DONE;
    }

    private void save(byte[] bytes, Evidence evidence) throws IOException {
        EvidenceRows rows = new EvidenceRows(evidence);
        AtomicOutputFile.write(file, bytes);
        out().line("Wrote " + Text.printable(file.toString()) + " (" + Sizes.format(bytes.length) + "): "
                + rows.contents());
        out().line(EvidenceRows.text(Verdict.of(evidence, Map.of()), session().style()));
        for (String line : rows.details()) {
            out().line("  " + line);
        }
        printRevealed(evidence.revealedKeys());
        if (format == null && evidence.recording() == null) {
            out().flush();
            messages()
                    .warning("the server has sent an older format, which does not report recording gaps: upgrade all"
                            + " servers, and ask again while all shards are available");
        } else if (format == null && endsLongAgo(evidence)) {
            out().flush();
            messages()
                    .note(
                            "the file ends long before the present: the ledger has been idle since, or no totals could be written."
                                    + " For a later date, an admin runs 'checkpoint --roots' on the live database, with this table proved. Then ask again");
        }
    }

    private ChangedRecords changed(Database db, EvidenceSelection within, @Nullable AsOf start) throws IOException {
        try {
            ChangedRecords changed = ChangedRecords.find(
                    within,
                    start == null ? null : start.point(),
                    db.read(period.end().point()),
                    session().cancellation());
            UnknownTable.refuse(db, within.table());
            return changed;
        } catch (NoSuchMomentException e) {
            throw new UsageException("--from or --to: " + e.getMessage());
        }
    }

    private boolean confirmed(EvidenceRows rows, long changed) throws IOException {
        messages()
                .note(CountFormat.format(changed, "record")
                        + " changed in this period. The file covers whole histories up to now: " + rows.contents());
        String others = CountFormat.format(rows.records() - changed, "other record");
        return yes
                || rows.records() == changed
                || Confirmation.ask(session(), "Save it with " + others + "?", "the file would also show " + others);
    }

    private void printRevealed(List<RevealedKey> keys) throws IOException {
        for (String line : Disclosures.ofKeys(keys)) {
            out().line("  " + line);
        }
        if (!keys.isEmpty()) {
            out().line("If the recipient must not see these keys, make the file again with --without-completeness.");
        }
    }

    /**
     * Returns whether an evidence file about the current state ends more than {@link #LATE_MICROS} before the file was
     * created. That happens, for example, if the file was made from an old copy of the database.
     */
    private static boolean endsLongAgo(Evidence evidence) {
        Answer answer = evidence.answer();
        return (answer == null || answer.question().to() == null)
                && evidence.parts().stream()
                        .anyMatch(part ->
                                part.beginning().made() - part.coverage().reach() > LATE_MICROS);
    }

    private EvidenceSelection selection() {
        if (key != null && prefix != null) {
            throw new UsageException("KEY cannot be combined with --prefix");
        }
        if (key == null && prefix == null && !table.given()) {
            throw new UsageException("evidence needs a KEY, --prefix or --table");
        }
        Encoding given = encoding == null ? Encoding.TEXT : encoding;
        byte[] bytes = key != null ? given.decode("KEY", key) : given.decode("--prefix", prefix == null ? "" : prefix);
        try {
            return new EvidenceSelection(table.toRead(), key != null, bytes);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    private static boolean hasCompleteness(Evidence.Part part) {
        Answer.Period period = part.period();
        return part.coverage().proves() != Coverage.Proves.NOTHING
                || !part.shownKeys().isEmpty()
                || (period != null && (period.count() != null || period.rootHeight() >= 0));
    }

    /**
     * Verifies a new evidence file with the keys that it contains, and checks that it matches the request. A file that
     * was invalid from the start must be detected now, not when it is presented in court.
     */
    private Evidence verifyNewFile(byte[] bytes, EvidenceSelection selection, @Nullable EvidenceQuestion question)
            throws IOException {
        try {
            EvidencePage.ParsedPage opened = EvidencePage.open(bytes);
            Evidence evidence = EvidenceChecker.checkWithOwnKeys(opened.data());
            if (!evidence.selection().isSame(selection)
                    || !Objects.equals(evidence.parts().get(0).beginning().question(), question)
                    || (withoutCompleteness && evidence.parts().stream().anyMatch(EvidenceCommand::hasCompleteness))
                    || !opened.page().equals(evidence.parts().get(0).beginning().page())) {
                throw new IOException("the answer is not the evidence file that was asked for; nothing was written");
            }
            return evidence;
        } catch (MalformedException | ProofException e) {
            throw new IOException("the evidence is not valid, so nothing was written: " + e.getMessage(), e);
        }
    }
}
