package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.UTF_8;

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
 * The filters of a file, in the words of its verdict. Without them, the answer to a narrow question would read like
 * that to a wide one. docs/internals/verdict.md specifies the words, and the JavaScript checker has the same.
 *
 * <p>Immutable.
 */
final class FilterText {
    /** Each kind of change as a noun. That of {@code changed} is not "change", which stands for all kinds. */
    private static final Map<String, String> NOUNS = Map.of(
            "added", "addition", "changed", "update", "deleted", "deletion", "expired", "expiry", "erased", "erasure");

    private static final int CHARACTERS_MAX = 100;

    /** The maker of a file chooses its filters. They must not add a line or a check mark to the verdict. */
    private static final Pattern UNUSUAL = Pattern.compile("[^ -~\\p{L}\\p{M}\\p{N}\\p{Sc}]");

    private final List<Filter> filters;

    /** The nouns of the filter {@code kind}. Empty without that filter, or if it has an unknown kind. */
    private final List<String> kinds;

    FilterText(Evidence evidence) {
        Answer answer = evidence.answer();
        List<String> names = answer == null
                ? List.of()
                : List.of(answer.question().text("kind").split(",", -1));
        this.filters = answer == null
                ? filtersOf(evidence.selection())
                : answer.question().filters();
        this.kinds = NOUNS.keySet().containsAll(names)
                ? names.stream().distinct().map(NOUNS::get).toList()
                : List.of();
    }

    private static List<Filter> filtersOf(EvidenceSelection keys) {
        return keys.key().length == 0
                ? List.of()
                : List.of(new Filter(
                        keys.oneKey() ? "key" : "prefix", Base64.getEncoder().encodeToString(keys.key())));
    }

    /** Whether the question asks for some kinds of change. */
    boolean namesKinds() {
        return !kinds.isEmpty();
    }

    /**
     * The result of a diff or a log without rows, such as "no deletion". Only a question without filters gets "no
     * change".
     */
    String emptyResult() {
        return (others().isEmpty() ? "no " : "no matching ") + (namesKinds() ? String.join(" or ", kinds) : "change");
    }

    /**
     * What precedes the counts of a diff. These are net effects, so a record that was deleted and entered again counts
     * as changed. That must not read as if a question for deletions had found none.
     */
    String beforeCounts(List<AnswerRow> rows) {
        return !namesKinds()
                        || rows.stream()
                                .allMatch(row ->
                                        kinds.contains(NOUNS.get(row.kind().toString())))
                ? ""
                : Headline.count(rows.size(), "record") + " with "
                        + kinds.stream().map(Headline::plural).collect(Collectors.joining(" or ")) + ", net effect ";
    }

    /** What the headline ends with; empty without filters. */
    String inHeadline() {
        return filters.isEmpty() ? "" : " (" + filteredBy(filters) + ")";
    }

    /** What the claim Complete begins with, such as "only deletions: "; empty without filters. */
    String inClaim() {
        List<String> limits = new ArrayList<>();
        if (namesKinds()) {
            limits.add("only " + kinds.stream().map(Headline::plural).collect(Collectors.joining(" and ")));
        }
        if (!others().isEmpty()) {
            limits.add(filteredBy(others()));
        }
        return limits.isEmpty() ? "" : String.join(", ", limits) + ": ";
    }

    /** The filters that the nouns do not express. */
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
