package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.RecordedTable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hibernate.boot.Metadata;
import org.hibernate.engine.spi.SessionFactoryImplementor;

/**
 * The recorded SQL tables, and the entities and collections that write to them.
 *
 * @param entities maps each entity name to the entity's recorded tables, starting with its primary table
 * @param collections maps each collection role to the recorded tables that the collection writes to
 * @param owned maps each entity name to the recorded tables that any of the entity's collections write to
 * @param untracked the names of the entities that map the table of a recorded collection, usually only to query it
 */
public record RecordedMapping(
        List<RecordedTable> tables,
        Map<String, List<EntityTable>> entities,
        Map<String, List<CollectionTable>> collections,
        Map<String, List<CollectionTable>> owned,
        Set<String> untracked) {

    /**
     * Derives the recorded tables from Hibernate's metadata and the application's configuration.
     *
     * @throws org.hibernate.MappingException if the configuration has an unknown name, or selects something that cannot
     *     be recorded
     */
    public static RecordedMapping of(Metadata metadata, SessionFactoryImplementor factory, Choice choice) {
        return new MappingReader(metadata, factory, choice).read();
    }

    public List<EntityTable> ofEntity(String name) {
        return entities.getOrDefault(name, List.of());
    }

    public List<CollectionTable> ofCollection(String role) {
        return collections.getOrDefault(role, List.of());
    }

    public List<CollectionTable> ownedBy(String entity) {
        return owned.getOrDefault(entity, List.of());
    }
}
