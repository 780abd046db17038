package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.text.Text;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a file's lines name another table than {@code --table}, which applies only to lines without a table.
 *
 * <p>Threading: not thread-safe.
 */
final class OverriddenTable {
    private final @Nullable TableName given;
    private boolean reported;

    /** Creates a detector for the value of {@code --table}, which is null if the option was not given. */
    OverriddenTable(@Nullable TableName given) {
        this.given = given;
    }

    /** Returns a warning the first time that one of the tables differs from {@code --table}, and otherwise null. */
    @Nullable
    String warning(Collection<TableName> tables) {
        if (given == null || reported) {
            return null;
        }
        for (TableName table : tables) {
            if (!table.equals(given)) {
                reported = true;
                return Text.printable("the file names table '" + table + "', so its rows go there, not to '" + given
                        + "'. To import them into '" + given + "', use --into instead of --table");
            }
        }
        return null;
    }
}
