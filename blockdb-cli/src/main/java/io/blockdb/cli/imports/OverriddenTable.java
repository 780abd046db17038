package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.text.Text;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Detects input lines that name a table other than the one given with {@code --table}. That option applies only to
 * lines that name no table, which users may not expect.
 *
 * <p>Not thread-safe.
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
