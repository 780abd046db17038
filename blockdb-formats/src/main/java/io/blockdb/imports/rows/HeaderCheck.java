package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Checks that a file's first row really is a header. The check is needed when no option confirms the header by naming
 * one of its columns. A record mistaken for the header would be lost, so the file's content must provide evidence.
 */
final class HeaderCheck {
    /** Words that are common in column names, and rare in data. */
    private static final Set<String> NAMES = Set.of(
            "id",
            "key",
            "value",
            "name",
            "firstname",
            "lastname",
            "surname",
            "title",
            "text",
            "description",
            "type",
            "category",
            "status",
            "date",
            "amount",
            "email",
            "address",
            "country",
            "comment",
            "note",
            "message",
            "url",
            "code",
            "vorname",
            "nachname",
            "datum",
            "betrag",
            "nom",
            "nombre",
            "naam");

    private HeaderCheck() {}

    /**
     * Checks that the detected header differs from the data rows. It must have no number or date, and at least one name
     * must be a common column name or stand above mostly numbers or dates.
     *
     * @throws UsageException if the header row could be a record
     */
    static void require(DialectDetector.Table table) {
        List<String> names = table.header().cells().subList(0, table.header().named());
        boolean confirmed = false;
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            List<String> below = below(table, i);
            if (Cells.isFigure(name)) {
                throw refusal(table, "looks like a record, because it has " + Cells.shown(name));
            }
            long figures = below.stream().filter(Cells::isFigure).count();
            confirmed |= !name.isEmpty()
                    && (2 * figures > below.size() && table.body().size() < 2 * below.size()
                            || isUsualName(name) && below.stream().noneMatch(HeaderCheck::isUsualName));
        }
        if (!confirmed) {
            throw refusal(table, "can be the header or a record");
        }
    }

    /** Returns the non-blank cells of a column in the sampled data rows. */
    private static List<String> below(DialectDetector.Table table, int column) {
        return table.body().stream()
                .filter(row -> column < row.size() && !row.get(column).isBlank())
                .map(row -> row.get(column))
                .toList();
    }

    /**
     * Returns whether a cell looks like a common column name, such as {@code name}, {@code Full name} or
     * {@code user_id}.
     */
    static boolean isUsualName(String cell) {
        String[] words = cell.strip().toLowerCase(Locale.ROOT).split("[ _]", -1);
        return words.length <= 2 && Arrays.stream(words).anyMatch(NAMES::contains);
    }

    private static UsageException refusal(DialectDetector.Table table, String what) {
        return new UsageException("line " + table.line() + " " + what
                + ": name the columns of a file without a header with --columns, or confirm the header with --header-line "
                + table.line());
    }
}
