package io.blockdb.postgres.columns;

import io.blockdb.postgres.columns.ColumnChoice.Columns;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries a column selection over to a restored or rebuilt table. The new table has its own column numbers
 * ({@code attnum}), so columns can be matched only by name. That fails if a column was renamed without the connector
 * seeing it, so this class also looks for signs of such a rename.
 */
public final class ColumnBinding {

    private final ColumnChoice former;
    private final List<SourceColumn> before;
    private final List<SourceColumn> after;
    private final ColumnChoice bound;

    /**
     * Binds a selection to the columns of a new table.
     *
     * @param before the last known columns of the table for which the selection was made
     * @param after the columns of the new table
     */
    public ColumnBinding(ColumnChoice choice, List<SourceColumn> before, List<SourceColumn> after) {
        this.former = choice.learn(before);
        this.before = before;
        this.after = after;
        bound = new ColumnChoice(
                former.revision(),
                bind(former.excluded()),
                bind(former.listed()),
                former.secretId(),
                Set.of(),
                bind(former.undecided()));
    }

    private Columns bind(Columns chosen) {
        // A --columns list keeps the names that the operator gave, even after a rename. So find each column's last name
        // by its column number.
        List<String> last = names(before, column -> chosen.has(column.number(), column.name()));
        Columns found = Columns.NONE.plus(
                after, column -> last.contains(column.name()) || chosen.names().contains(column.name()));
        return new Columns(chosen.names(), found.numbers());
    }

    /** Returns the column selection with the new table's column numbers. */
    public ColumnChoice choice() {
        return bound;
    }

    /**
     * Returns why the new table may have an excluded or listed column under another name, or null if nothing suggests
     * that.
     *
     * @param formerKey the former table's key columns. They are ignored, because an excluded key is hashed whatever its
     *     name
     * @param key the new table's key columns
     */
    public @Nullable String doubtAboutNames(List<String> formerKey, List<String> key) {
        if (!former.listed().names().isEmpty()) {
            List<String> recorded = names(before, column -> !former.hides(column));
            List<String> kept = names(after, column -> !bound.hides(column));
            List<String> unknown = names(after, column -> isNew(column) && bound.hides(column));
            return kept.size() < recorded.size() && !unknown.isEmpty()
                    ? mayBeRenamed(without(recorded, kept), "recorded")
                    : null;
        }
        List<String> hidden = without(names(before, former::hides), formerKey);
        List<String> kept = without(names(after, bound::hides), key);
        if (kept.size() < hidden.size()) {
            return mayBeRenamed(without(hidden, kept), "left out");
        }
        // Check for a new name at an excluded column's position. Migrations often rename a column, and append another
        // column under the old name.
        for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
            SourceColumn column = after.get(i);
            if (former.hides(before.get(i)) && isNew(column) && !bound.hides(column) && !key.contains(column.name())) {
                return mayBeRenamed(List.of(before.get(i).name()), "left out");
            }
        }
        return null;
    }

    /**
     * Returns why an excluded column may have taken another column's name, judging by the column order, or null if
     * nothing suggests that. This is meaningful only for a restored table, because a restore keeps the order.
     */
    public @Nullable String doubtAboutOrder() {
        boolean same = true;
        for (int i = 0; i < before.size(); i++) {
            SourceColumn old = before.get(i);
            same &= i < after.size()
                    && (old.name().equals(after.get(i).name()) || (former.hides(old) && bound.hides(after.get(i))));
            if (!same && former.hides(old)) {
                return "it had the columns " + names(before, column -> true) + ", and now has "
                        + names(after, column -> true) + ". So '" + old.name()
                        + "', which is left out, may have another name";
            }
        }
        return null;
    }

    /**
     * Returns the new table's columns that the selection {@code next} excludes, although they may have been recorded in
     * the former table.
     */
    public List<String> possiblyLostBy(ColumnChoice next) {
        List<String> recorded = names(before, column -> !former.hides(column));
        if (names(after, column -> !next.hides(column)).containsAll(recorded)) {
            return List.of();
        }
        return names(
                after, column -> next.hides(column) && (recorded.contains(column.name()) || !keepsPosition(column)));
    }

    private boolean keepsPosition(SourceColumn column) {
        int position = after.indexOf(column);
        return position < before.size() && before.get(position).name().equals(column.name());
    }

    private boolean isNew(SourceColumn column) {
        return before.stream().noneMatch(old -> old.name().equals(column.name()));
    }

    private static String mayBeRenamed(List<String> names, String treatment) {
        return "it replaces a table whose columns " + names + " are " + treatment
                + ", and may have them under other names";
    }

    private static List<String> names(List<SourceColumn> columns, Predicate<SourceColumn> wanted) {
        return columns.stream().filter(wanted).map(SourceColumn::name).toList();
    }

    private static List<String> without(List<String> names, List<String> others) {
        return names.stream().filter(name -> !others.contains(name)).toList();
    }
}
