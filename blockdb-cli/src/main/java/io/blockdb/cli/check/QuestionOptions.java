package io.blockdb.cli.check;

import io.blockdb.evidence.EvidenceQuestion;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.service.ReadPoint;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The query type and filter options that the {@code evidence} and {@code check} commands share. Each command declares
 * its own options for keys and points in time.
 */
public final class QuestionOptions {
    @Option(
            names = "--question",
            paramLabel = "LIST",
            description = "The query type of the evidence file: diff, log or find; default: inferred from the other"
                    + " options.")
    private @Nullable String list;

    @Option(names = "--where", paramLabel = "CONDITIONS", description = "Filter by value, as in 'find' and 'diff'.")
    private @Nullable String where;

    @Option(names = "--kind", paramLabel = "KIND", split = ",", description = "Filter by kind of change, as in 'diff'.")
    private @Nullable List<String> kinds;

    @Option(names = "--author", paramLabel = "NAME", description = "Filter by author, as in 'diff'.")
    private @Nullable String author;

    @Option(names = "--changed-field", paramLabel = "FIELD", description = "Filter by changed field, as in 'diff'.")
    private @Nullable String changedField;

    @Option(names = "--reference", paramLabel = "TEXT", description = "Filter by reference, as in 'log'.")
    private @Nullable String reference;

    @Option(names = "--key-contains", paramLabel = "TEXT", description = "Filter by key substring, as in 'log'.")
    private @Nullable String keyContains;

    @Option(names = "--order", paramLabel = "FIELDS", description = "Sort by these fields, as in 'find'.")
    private @Nullable String order;

    @Option(names = "--since-expired", description = "With --at: include entries that have expired since that point.")
    private boolean sinceExpired;

    private Map<String, String> filters() {
        Map<String, String> filters = new HashMap<>();
        filters.put("where", where);
        filters.put("kind", kinds == null ? null : String.join(",", kinds));
        filters.put("author", author);
        filters.put("changed_field", changedField);
        filters.put("reference", reference);
        filters.put("key_contains", keyContains);
        filters.put("order", order);
        filters.put("since_expired", sinceExpired ? "true" : null);
        filters.values().removeIf(Objects::isNull);
        return filters;
    }

    /** Returns whether the command line specifies a query type or any filter. */
    public boolean given() {
        return list != null || !filters().isEmpty();
    }

    /**
     * Builds the query that the command line specifies. {@code from}, {@code to} and {@code at} are null if their
     * options are absent.
     *
     * @param display the parameters {@code sum} and {@code group_by}, if any
     */
    public EvidenceQuestion question(
            EvidenceSelection keys,
            @Nullable ReadPoint from,
            @Nullable ReadPoint to,
            @Nullable ReadPoint at,
            Map<String, String> display) {
        Map<String, String> texts = filters();
        texts.putAll(display);
        texts.put(keys.oneKey() ? "key" : "prefix", Base64.getEncoder().encodeToString(keys.key()));
        try {
            EvidenceQuestion.Kind kind = kind(from != null || to != null);
            if (kind == EvidenceQuestion.Kind.FIND ? from != null || to != null : at != null) {
                throw new UsageException(
                        "--at belongs to the question find, and --from and --to belong to diff and log");
            }
            return EvidenceQuestion.of(
                    keys.table(), kind, from, at != null ? at : to != null ? to : ReadPoint.NOW, texts);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns a query that combines the command line's filters with the table, type and period of {@code other}. If the
     * command line's options do not suit that type, only the table is taken from {@code other}.
     */
    EvidenceQuestion appliedTo(EvidenceQuestion other) {
        EvidenceQuestion own = question(other.wholeTable(), null, null, null, Map.of());
        boolean fits = list == null
                ? own.filters().stream()
                        .allMatch(filter -> EvidenceQuestion.PARAMETERS
                                .getOrDefault(filter.name(), Set.of())
                                .contains(other.kind()))
                : own.kind() == other.kind();
        return fits
                ? new EvidenceQuestion(other.table(), other.kind(), other.from(), other.to(), own.filters(), "", "")
                : own;
    }

    private EvidenceQuestion.Kind kind(boolean hasPeriod) {
        if (list != null) {
            return EvidenceQuestion.Kind.parse(list);
        }
        if (reference != null || keyContains != null) {
            return EvidenceQuestion.Kind.LOG;
        }
        return hasPeriod || kinds != null || author != null || changedField != null
                ? EvidenceQuestion.Kind.DIFF
                : EvidenceQuestion.Kind.FIND;
    }

    /** Formats a query as the equivalent {@code diff}, {@code log} or {@code find} command line. */
    static String written(EvidenceQuestion question) {
        StringBuilder text = new StringBuilder(
                question.kind() + " --table " + quoted(question.table().toString()));
        if (question.from() != null) {
            text.append(" --from ")
                    .append(EvidenceQuestion.point(question.from()).text());
        }
        if (question.to() != null) {
            text.append(question.kind() == EvidenceQuestion.Kind.FIND ? " --at " : " --to ")
                    .append(EvidenceQuestion.point(question.to()).text());
        }
        for (EvidenceQuestion.Filter filter : question.filters()) {
            text.append(" --").append(filter.name().replace('_', '-'));
            if (EvidenceQuestion.KEY_FILTERS.contains(filter.name())) {
                text.append(' ').append(quoted(Text.shown(Base64.getDecoder().decode(filter.text()))));
            } else if (!filter.name().equals("since_expired")) {
                text.append(' ').append(quoted(filter.text()));
            }
        }
        return text.toString();
    }

    private static String quoted(String text) {
        return text.matches("\\w[\\w,./-]*") ? text : "'" + Text.printable(text).replace("'", "'\\''") + "'";
    }
}
