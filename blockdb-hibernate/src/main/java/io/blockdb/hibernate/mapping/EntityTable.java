package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Selector;
import java.util.List;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.persister.entity.EntityPersister;

/**
 * A recorded table in which an entity has a row.
 *
 * @param key the columns that have the entity's id there, in the order of the id's parts
 * @param secondary whether it is a secondary table, or the join table of a to-one association. The row may then be
 *     absent
 */
public record EntityTable(EntityPersister entity, RecordedTable table, List<String> key, boolean secondary) {
    public Selector row(Object id, SharedSessionContractImplementor session) {
        return new Selector(MappedValues.ofId(entity.getIdentifierMapping(), id, key, session));
    }
}
