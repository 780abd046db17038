package io.blockdb.hibernate.sql;

import java.sql.PreparedStatement;
import java.sql.SQLException;

/** A value that a query compares with one column, and that can bind itself to a prepared statement. */
public interface Parameter {
    void bind(PreparedStatement statement, int index) throws SQLException;

    /** Returns the SQL expression for this parameter, which contains exactly one question mark. */
    default String placeholder() {
        return "?";
    }
}
