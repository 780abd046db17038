package io.blockdb.cli.entries;

import io.blockdb.base.Author;
import io.blockdb.cli.output.Column;
import io.blockdb.service.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds the columns that identify an entry's author. A command prints them only if at least one of its entries has an
 * author.
 */
final class AuthorColumns {
    private AuthorColumns() {}

    static boolean isNamed(Entry entry) {
        return entry.author() != null && !entry.author().id().isEmpty();
    }

    /** Returns the given columns, followed by columns for the author's id and name. */
    static List<Column> after(List<Column> columns) {
        List<Column> all = new ArrayList<>(columns);
        all.add(Column.text("author", ""));
        all.add(Column.text("author_name", ""));
        return all;
    }

    /**
     * Returns the given cells, followed by the id and name of the entry's author. Both are null if the entry has no
     * author.
     */
    static @Nullable Object[] after(@Nullable Object[] cells, Entry entry) {
        @Nullable Object[] all = Arrays.copyOf(cells, cells.length + 2);
        if (isNamed(entry) && entry.author() != null) {
            all[cells.length] = entry.author().id();
            all[cells.length + 1] = entry.author().name();
        }
        return all;
    }

    /**
     * Formats an entry's author for a table, such as {@code ada (5f0c3a9e1b7d2c44)}. Returns null if the entry has no
     * author.
     */
    static @Nullable String text(Entry entry) {
        Entry.Author author = entry.author();
        if (author == null || author.id().isEmpty()) {
            return null;
        }
        return Author.parse(author.id()).describe(author.name());
    }
}
