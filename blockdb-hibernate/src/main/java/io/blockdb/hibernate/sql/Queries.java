package io.blockdb.hibernate.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs SQL queries on the connection of an open transaction.
 *
 * @param timeoutSeconds the transaction's remaining time, which becomes each query's timeout; 0 for no limit
 */
public record Queries(Connection connection, int timeoutSeconds) {
    interface Reader<T> {
        T read(ResultSet result) throws SQLException;
    }

    /** Runs a query, and returns a list with the reader's result for each row. */
    <T> List<T> list(String sql, List<Parameter> parameters, Reader<T> ofRow) throws SQLException {
        return query(sql, parameters, result -> {
            List<T> rows = new ArrayList<>();
            while (result.next()) {
                rows.add(ofRow.read(result));
            }
            return rows;
        });
    }

    /** Runs a query for one binary value, and returns null if it finds no row or NULL. */
    byte @Nullable [] bytes(String sql, List<Parameter> parameters) throws SQLException {
        return query(sql, parameters, result -> Optional.ofNullable(result.next() ? result.getBytes(1) : null))
                .orElse(null);
    }

    <T> T query(String sql, List<Parameter> parameters, Reader<T> ofResult) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            if (timeoutSeconds > 0) {
                statement.setQueryTimeout(timeoutSeconds);
            }
            for (int i = 0; i < parameters.size(); i++) {
                parameters.get(i).bind(statement, i + 1);
            }
            try (ResultSet result = statement.executeQuery()) {
                return ofResult.read(result);
            }
        }
    }
}
