package io.blockdb.postgres.columns;

import io.blockdb.client.rows.SecretNames;
import java.util.List;

/** Finds the columns that a column selection would record although their names suggest a secret. */
public final class SecretColumns {

    private SecretColumns() {}

    /**
     * Returns the names of a table's recorded columns that may hold secrets. Unless keys are hashed, a key column also
     * counts if the table's name suggests secret keys.
     *
     * @param serial whether all key columns are integers, which are too easy to guess to be a secret
     */
    public static List<String> in(
            String table, List<SourceColumn> columns, List<String> key, boolean serial, ColumnChoice choice) {
        boolean secretKey = !serial && SecretNames.suggestsSecretKey(table);
        return columns.stream()
                .filter(column -> !choice.hides(column))
                .map(SourceColumn::name)
                .filter(name -> key.contains(name)
                        ? !choice.hashesKeys() && (secretKey || SecretNames.suggestsSecret(name))
                        : SecretNames.suggestsSecret(name))
                .toList();
    }
}
