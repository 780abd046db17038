package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.RecordedTable;
import java.util.List;
import java.util.Map;
import org.hibernate.boot.Metadata;
import org.hibernate.engine.spi.SessionFactoryImplementor;

/**
 * The recorded tables, and who writes them.
 *
 * @param entities by an entity's name, its recorded tables. The one with its id comes first
 * @param collections by a collection's role, the recorded tables that it writes
 * @param owned by an entity's name, the same for all of its collections
 */
public record RecordedMapping(
        List<RecordedTable> tables,
        Map<String, List<EntityTable>> entities,
        Map<String, List<CollectionTable>> collections,
        Map<String, List<CollectionTable>> owned) {

    /**
     * @throws org.hibernate.MappingException if the choice has an unknown name, or something that cannot be recorded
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
