package io.blockdb.db.diff;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.Hits;
import io.blockdb.db.RecordChange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes for users what a diff or audit trail query has searched, so that an empty result is not misread as covering
 * more.
 */
public final class SearchSummary {
    /** The maximum number of tables that a summary lists by name. A reader may have permissions for many more. */
    private static final int TABLES_NAMED_MAX = 10;

    private SearchSummary() {}

    public static String of(DiffQuery query, AuthorSearch author) {
        boolean whole = query.range().to() == null && query.range().contains(new byte[1]);
        return "Searched " + (whole ? "" : "a range of keys in ") + "table " + query.table()
                + " for changes in the period" + filters(author, query.kinds(), query.where(), query.changedField())
                + ".";
    }

    public static String of(ActivityQuery query, AuthorSearch author) {
        boolean onlyRecords = query.scope() == ActivityQuery.Scope.RECORDS || query.comparesValues();
        boolean onlyRules = query.scope() == ActivityQuery.Scope.ADMIN;
        String what = onlyRecords ? "records" : onlyRules ? "rights and rules" : "records, rights and rules";
        String rest = onlyRecords ? "expiries, and changes of rights and rules" : onlyRules ? "records" : "expiries";
        return "Searched the " + what + " of " + tables(query.tables()) + " for entries in the period"
                + filters(author, query.kinds(), query.where(), query.changedField())
                + clause("with the reference '%s'", query.reference())
                + clause("with '%s' in the key", query.keyContains())
                + ". Not searched: " + rest + ".";
    }

    /**
     * Returns warnings for a changed-field filter whose field seems to be misspelt. If only part of the history was
     * sampled, the field may just be rare, so a warning then requires a very similar existing name.
     *
     * @param sample the missing-field counts from one page of a search for values with that field
     * @param whole whether that page covered the whole history
     */
    public static List<String> unknownField(DiffTotals sample, boolean whole) {
        List<String> warnings = new ArrayList<>();
        for (Hits.Gap gap : sample.gaps()) {
            String nearest = gap.nearest();
            if (gap.unknown() && nearest != null && (whole || isSimilar(gap.field(), nearest))) {
                warnings.add("No value " + (whole ? "" : "in a sample ") + "has the field " + gap.field()
                        + " (did you mean " + nearest + "?).");
            }
        }
        return warnings;
    }

    private static boolean isSimilar(String field, String known) {
        return field.equalsIgnoreCase(known) || Spelling.edits(field, known) == 1;
    }

    private static String tables(@Nullable List<TableName> tables) {
        if (tables == null) {
            return "all tables";
        }
        return tables.size() > TABLES_NAMED_MAX
                ? tables.size() + " tables"
                : (tables.size() == 1 ? "table " : "the tables ") + joined(tables, ", ");
    }

    private static String filters(AuthorSearch author, List<RecordChange.Kind> kinds, String where, String field) {
        return clause("by %s", author.meaning())
                + clause("of the kind %s", joined(kinds, " or "))
                + clause("where %s", where.strip())
                + clause("that changed the field %s", field);
    }

    private static String joined(List<?> items, String separator) {
        return items.stream().map(String::valueOf).collect(Collectors.joining(separator));
    }

    private static String clause(String words, String filter) {
        return filter.isEmpty() ? "" : ", " + words.replace("%s", filter);
    }
}
