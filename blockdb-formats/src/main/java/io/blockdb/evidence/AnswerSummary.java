package io.blockdb.evidence;

import static io.blockdb.evidence.Headline.count;

import io.blockdb.db.DiffTotals;
import io.blockdb.db.RecordChange;
import io.blockdb.db.find.ChangedField;
import io.blockdb.evidence.EvidenceQuestion.Kind;
import io.blockdb.service.SearchNotes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts the rows of a query result, and says what its counts and sums cover. They can cover more than the filters ask
 * for: a diff's row is the net effect of all changes to its record, and the filter {@code changed_field} also selects
 * changes whose values cannot be compared. docs/internals/verdict.md specifies the wording, which the JavaScript
 * checker shares.
 *
 * <p>Immutable.
 */
public final class AnswerSummary {
    private final EvidenceQuestion question;
    private final FilterText filters;
    private final List<AnswerRow> matching = new ArrayList<>();
    private final List<AnswerRow> uncompared = new ArrayList<>();

    /** Summarises the query result of a checked evidence file. */
    public AnswerSummary(Answer answer) throws IOException {
        this.question = answer.question();
        this.filters = new FilterText(question);
        String name = question.text("changed_field");
        ChangedField field = parse(name);
        for (AnswerRow row : AnswerRow.of(answer)) {
            (!name.isEmpty() && isUncompared(row, field) ? uncompared : matching).add(row);
        }
    }

    /** Returns null for a field that this release cannot parse, which a valid file may have. */
    private static @Nullable ChangedField parse(String field) {
        try {
            return ChangedField.parse(field);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private boolean isUncompared(AnswerRow row, @Nullable ChangedField field) {
        List<RowEvent> events = row.events().stream()
                .filter(event -> filters.allows(event.kind()))
                .toList();
        // A checker cannot resolve an author's name, so a change of the field may be that of another author.
        return events.stream().anyMatch(RowEvent::isUncompared)
                && (field == null || isByAuthor() || events.stream().noneMatch(event -> event.changes(field)));
    }

    private boolean isByAuthor() {
        return question.parameters().containsKey("author");
    }

    /** Returns whether a row combines several events, of which one may not match the filters. */
    private boolean mayHaveOtherChanges(AnswerRow row) {
        return row.events().size() > 1
                && (filters.selectsEventsBeyondKind()
                        || !row.events().stream().allMatch(event -> filters.allows(event.kind())));
    }

    /** Returns the rows that the filter {@code changed_field} may have selected only for lack of comparable values. */
    public List<AnswerRow> uncompared() {
        return List.copyOf(uncompared);
    }

    /** Returns the number of {@link #uncompared} rows with their noun, such as "2 records". */
    public String uncomparedCount() {
        return count(uncompared.size(), question.kind() == Kind.LOG ? "entry" : "record");
    }

    /** Returns whether the sums may include changes that the filters do not match. */
    public boolean sumsOtherChanges() {
        return Stream.concat(matching.stream(), uncompared.stream()).anyMatch(this::mayHaveOtherChanges);
    }

    /** Returns the remarks that must accompany each sum, on what it covers besides the matching changes. */
    public List<String> sumRemarks() {
        List<String> remarks = new ArrayList<>();
        if (sumsOtherChanges()) {
            remarks.add(SearchNotes.netEffect(isByAuthor()));
        }
        if (!uncompared.isEmpty()) {
            remarks.add("including " + uncomparedCount() + " that could not be compared");
        }
        return remarks;
    }

    /** Returns the result as the headline states it, such as "2 added, 1 deleted". */
    String result() {
        if (question.kind() == Kind.FIND) {
            return count(matching.size(), "record");
        }
        boolean isLog = question.kind() == Kind.LOG;
        List<String> clauses = new ArrayList<>();
        if (!matching.isEmpty()) {
            clauses.add((isLog ? "" : beforeCounts()) + counts());
        }
        if (!uncompared.isEmpty()) {
            clauses.add(uncomparedCount() + " could not be compared");
        }
        if (clauses.isEmpty()) {
            clauses.add(filters.emptyResult(isLog ? "write or erasure" : "change"));
        }
        if (isLog && !filters.namesKinds()) {
            clauses.add("expiries are not listed");
        }
        return String.join("; ", clauses);
    }

    private String counts() {
        DiffTotals totals = AnswerRow.totals(matching, "");
        return Stream.of(RecordChange.Kind.values())
                .filter(kind -> totals.count(kind) > 0)
                .map(kind -> totals.count(kind) + " " + kind)
                .collect(Collectors.joining(", "));
    }

    /**
     * Returns the text that marks a diff's counts as net effects, or the empty string if they also describe the
     * matching changes. Without it, one author would be blamed for another's deletion, and a query for deletions would
     * seem to have missed a record that was recreated.
     */
    private String beforeCounts() {
        String records = count(matching.size(), "record") + " with ";
        if (filters.selectsEventsBeyondKind() && matching.stream().anyMatch(this::mayHaveOtherChanges)) {
            return records + "matching changes, " + SearchNotes.netEffect(isByAuthor()) + ": ";
        }
        return matching.stream().allMatch(row -> filters.allows(row.kind()))
                ? ""
                : records + filters.kindsInPlural(" or ") + ", net effect ";
    }
}
