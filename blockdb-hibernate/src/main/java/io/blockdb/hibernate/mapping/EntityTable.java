package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.RecordedTable;
import io.blockdb.hibernate.sql.Selector;
import java.util.List;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.persister.entity.EntityPersister;

/**
 * A recorded SQL table in which an entity type stores a row.
 *
 * @param key the columns of this table that hold the entity's id, in the order of the id's components
 * @param secondary whether this is a secondary table or the join table of a to-one association, in which an entity may
 *     have no row
 */
public record EntityTable(EntityPersister entity, RecordedTable table, List<String> key, boolean secondary) {
    public Selector row(Object id, SharedSessionContractImplementor session) {
        return new Selector(MappedValues.ofId(entity.getIdentifierMapping(), id, key, session));
    }
}
