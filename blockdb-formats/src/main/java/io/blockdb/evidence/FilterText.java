package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.RecordChange;
import io.blockdb.evidence.EvidenceQuestion.Filter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Describes an evidence file's filters in the text of its verdict, so that the result of a narrow query cannot be
 * mistaken for that of a broad one. docs/internals/verdict.md specifies the wording, which the JavaScript checker
 * shares.
 *
 * <p>Immutable.
 */
final class FilterText {
    /**
     * The noun for each kind of change. The kind {@code changed} is called "update", because "change" stands for all
     * kinds.
     */
    private static final Map<String, String> NOUNS = Map.of(
            "added", "addition", "changed", "update", "deleted", "deletion", "expired", "expiry", "erased", "erasure");

    private static final int CHARACTERS_MAX = 100;

    /**
     * Matches the characters that are escaped in a filter's value. Whoever makes a file chooses its filters, and must
     * not be able to inject a line break or a check mark into the verdict.
     */
    private static final Pattern UNUSUAL = Pattern.compile("[^ -~\\p{L}\\p{M}\\p{N}\\p{Sc}]");

    private final List<Filter> filters;

    /**
     * The nouns for the kinds of change that the filter {@code kind} selects. Empty without that filter, or if it names
     * an unknown kind.
     */
    private final List<String> kinds;

    FilterText(EvidenceQuestion question) {
        this(question.filters(), List.of(question.text("kind").split(",", -1)));
    }

    private FilterText(List<Filter> filters, List<String> kindNames) {
        this.filters = filters;
        this.kinds = NOUNS.keySet().containsAll(kindNames)
                ? kindNames.stream().distinct().map(NOUNS::get).toList()
                : List.of();
    }

    static FilterText of(Evidence evidence) {
        Answer answer = evidence.answer();
        return answer == null
                ? new FilterText(filtersOf(evidence.selection()), List.of())
                : new FilterText(answer.question());
    }

    private static List<Filter> filtersOf(EvidenceSelection keys) {
        return keys.key().length == 0
                ? List.of()
                : List.of(new Filter(
                        keys.oneKey() ? "key" : "prefix", Base64.getEncoder().encodeToString(keys.key())));
    }

    /** Returns whether the query is restricted to certain known kinds of change. */
    boolean namesKinds() {
        return !kinds.isEmpty();
    }

    /** Returns whether events of a kind pass the filter {@code kind}. All do unless it names only known kinds. */
    boolean allows(RecordChange.Kind kind) {
        return !namesKinds() || kinds.contains(NOUNS.get(kind.toString()));
    }

    /**
     * Returns whether a filter other than known kinds selects single events, as {@code author} does. In a diff, only
     * the filters on keys and {@code where} are known to select whole records.
     */
    boolean selectsEventsBeyondKind() {
        return others().stream()
                .anyMatch(each -> !EvidenceQuestion.KEY_FILTERS.contains(each.name())
                        && !each.name().equals("where"));
    }

    String kindsInPlural(String conjunction) {
        return kinds.stream().map(Headline::plural).collect(Collectors.joining(conjunction));
    }

    /**
     * Returns the text for a diff or log without rows, such as "no deletion".
     *
     * @param anyKind the noun for what the query lists if it names no kinds
     */
    String emptyResult(String anyKind) {
        return (others().isEmpty() ? "no " : "no matching ") + (namesKinds() ? String.join(" or ", kinds) : anyKind);
    }

    /** Returns the suffix of the headline that lists all filters, or the empty string without filters. */
    String inHeadline() {
        return filters.isEmpty() ? "" : " (" + filteredBy(filters) + ")";
    }

    /**
     * Returns the prefix for the text of the claim Complete, such as "only deletions: ", or the empty string without
     * filters.
     */
    String inClaim() {
        List<String> limits = new ArrayList<>();
        if (namesKinds()) {
            limits.add("only " + kindsInPlural(" and "));
        }
        if (!others().isEmpty()) {
            limits.add(filteredBy(others()));
        }
        return limits.isEmpty() ? "" : String.join(", ", limits) + ": ";
    }

    /** Returns all filters except a {@code kind} filter that is already expressed by the nouns in {@link #kinds}. */
    private List<Filter> others() {
        return filters.stream()
                .filter(each -> !(namesKinds() && each.name().equals("kind")))
                .toList();
    }

    private static String filteredBy(List<Filter> some) {
        return "filtered by "
                + some.stream().map(each -> each.name() + " " + valueOf(each)).collect(Collectors.joining(", "));
    }

    private static String valueOf(Filter filter) {
        if (!EvidenceQuestion.KEY_FILTERS.contains(filter.name())) {
            return quoted(filter.text());
        }
        byte[] key = Base64.getDecoder().decode(filter.text());
        String text = new String(key, UTF_8);
        return Arrays.equals(text.getBytes(UTF_8), key)
                ? quoted(text)
                : "hex " + quoted(HexFormat.of().formatHex(key));
    }

    private static String quoted(String text) {
        boolean isLong = text.codePointCount(0, text.length()) > CHARACTERS_MAX;
        String shown = isLong ? text.substring(0, text.offsetByCodePoints(0, CHARACTERS_MAX)) : text;
        String escaped = UNUSUAL.matcher(shown.replace("'", "''"))
                .replaceAll(found -> "<U+%04X>".formatted(found.group().codePointAt(0)));
        return "'" + escaped + (isLong ? "'…" : "'");
    }
}
