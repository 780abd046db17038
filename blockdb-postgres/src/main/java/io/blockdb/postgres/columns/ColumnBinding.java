package io.blockdb.postgres.columns;

import io.blockdb.postgres.columns.ColumnChoice.Columns;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries a choice of columns over to a restored or rebuilt table. That table has its own numbers, so only names
 * connect the two. A rename that the follower has not seen breaks this connection, and the binding is then in doubt.
 */
public final class ColumnBinding {

    private final ColumnChoice former;
    private final List<SourceColumn> before;
    private final List<SourceColumn> after;
    private final ColumnChoice bound;

    /**
     * @param before the last known columns of the table for which the choice was made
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
        // A list keeps the operator's names, so only the number leads to the last name of a renamed column.
        List<String> last = names(before, column -> chosen.has(column.number(), column.name()));
        Columns found = Columns.NONE.plus(
                after, column -> last.contains(column.name()) || chosen.names().contains(column.name()));
        return new Columns(chosen.names(), found.numbers());
    }

    /** The choice for the new table. */
    public ColumnChoice choice() {
        return bound;
    }

    /**
     * Why the new table may have a chosen column under another name; null if nothing suggests that.
     *
     * @param formerKey the key of the former table. A key that is left out is hashed under any name
     * @param key that of the new one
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
        // A migration often renames a column, and appends a new one under the old name.
        for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
            SourceColumn column = after.get(i);
            if (former.hides(before.get(i)) && isNew(column) && !bound.hides(column) && !key.contains(column.name())) {
                return mayBeRenamed(List.of(before.get(i).name()), "left out");
            }
        }
        return null;
    }

    /**
     * Why a column that is left out may have taken the name of another; null if nothing suggests that. This holds only
     * for a restored table, because a restore keeps the order of the columns.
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

    /** The columns that a choice for the new table leaves out, although the former table may have recorded them. */
    public List<String> possiblyLostBy(ColumnChoice next) {
        List<String> recorded = names(before, column -> !former.hides(column));
        if (names(after, column -> !next.hides(column)).containsAll(recorded)) {
            return List.of();
        }
        return names(after, column -> next.hides(column) && (recorded.contains(column.name()) || !keepsPlace(column)));
    }

    private boolean keepsPlace(SourceColumn column) {
        int place = after.indexOf(column);
        return place < before.size() && before.get(place).name().equals(column.name());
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
