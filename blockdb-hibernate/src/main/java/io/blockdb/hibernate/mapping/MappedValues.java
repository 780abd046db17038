package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.Parameter;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.metamodel.mapping.JdbcMapping;
import org.hibernate.metamodel.mapping.ModelPart;
import org.hibernate.type.descriptor.ValueBinder;

/**
 * Converts the parts of Hibernate's mapping model to column names, and Java values to the JDBC parameters that
 * Hibernate itself would bind.
 */
final class MappedValues {
    private MappedValues() {}

    private record MappedValue(JdbcMapping type, Object value, SharedSessionContractImplementor session)
            implements Parameter {
        @Override
        public void bind(PreparedStatement statement, int index) throws SQLException {
            @SuppressWarnings("unchecked") // The same JDBC mapping has produced the value.
            ValueBinder<Object> binder = (ValueBinder<Object>) type.getJdbcValueBinder();
            binder.bind(statement, value, index, session);
        }
    }

    /**
     * Returns the name that an SQL identifier has in the ledger. A quoted identifier loses its quotes, and any other is
     * converted to lower case.
     */
    static String plain(String identifier) {
        return "\"`".indexOf(identifier.charAt(0)) >= 0
                ? identifier.substring(1, identifier.length() - 1)
                : identifier.toLowerCase(Locale.ROOT);
    }

    /** Returns the names of the columns that a model part is mapped to, excluding formulas. */
    static List<String> columnsOf(ModelPart part) {
        List<String> columns = new ArrayList<>();
        part.forEachSelectable((position, column) -> {
            if (!column.isFormula()) {
                columns.add(plain(column.getSelectionExpression()));
            }
        });
        return columns;
    }

    /**
     * Decomposes a Java value into JDBC parameters, keyed by the names of the model part's columns. Formulas are
     * omitted.
     */
    static Map<String, Parameter> of(ModelPart part, Object value, SharedSessionContractImplementor session) {
        Map<String, Parameter> values = new HashMap<>();
        part.decompose(
                value,
                (position, columnValue, column) -> {
                    if (!column.isFormula()) {
                        values.put(
                                plain(column.getSelectionExpression()),
                                new MappedValue(column.getJdbcMapping(), columnValue, session));
                    }
                },
                session);
        return values;
    }

    /**
     * Decomposes an entity's id into JDBC parameters, keyed by the given names, which are the id's columns in one of
     * the entity's tables.
     */
    static Map<String, Parameter> ofId(
            ModelPart part, Object id, List<String> columns, SharedSessionContractImplementor session) {
        Map<String, Parameter> values = new HashMap<>();
        part.breakDownJdbcValues(
                id,
                (position, columnValue, column) -> values.put(
                        columns.get(values.size()), new MappedValue(column.getJdbcMapping(), columnValue, session)),
                session);
        return values;
    }
}
