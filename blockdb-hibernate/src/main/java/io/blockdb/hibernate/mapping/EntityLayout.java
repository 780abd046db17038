package io.blockdb.hibernate.mapping;

import io.blockdb.hibernate.sql.RecordedTable;
import java.lang.reflect.AnnotatedElement;
import java.math.BigInteger;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hibernate.annotations.TenantId;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.metamodel.MappingMetamodel;
import org.hibernate.metamodel.mapping.AttributeMapping;
import org.hibernate.metamodel.mapping.BasicValuedModelPart;
import org.hibernate.metamodel.mapping.EntityValuedModelPart;
import org.hibernate.metamodel.mapping.JdbcMapping;
import org.hibernate.metamodel.mapping.ModelPart;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.property.access.spi.PropertyAccess;
import org.hibernate.proxy.HibernateProxy;
import org.jspecify.annotations.Nullable;

/**
 * Describes where the history of one entity type is recorded: in the tables of the type and its subtypes, and in those
 * of their collections, on either side of an association.
 *
 * <p>Immutable.
 */
public final class EntityLayout {
    private final RecordedMapping mapping;
    private final MappingMetamodel model;
    private final EntityPersister entity;

    /**
     * A recorded table that has rows of an entity or of its collections.
     *
     * @param idColumns the columns that hold the entity's id, in the order of the id's components
     * @param tenantColumn the column of the {@code @TenantId} of the entity whose rows the table has; null if there is
     *     none. It may be in another table of that entity, or be excluded
     */
    public record Part(
            RecordedTable table,
            List<String> idColumns,
            @Nullable String tenantColumn) {}

    /**
     * The tenant to which Hibernate restricts the calling thread.
     *
     * @param tables the names of the entity's own tables that have the column
     * @param column the column of the entity's {@code @TenantId}; null if only its collections' elements have one
     * @param id null if the thread has no tenant
     */
    public record Tenant(
            Set<String> tables,
            @Nullable String column,
            @Nullable Object id) {}

    /**
     * Creates the layout of an entity class.
     *
     * @throws IllegalArgumentException if the class is no recorded entity
     */
    public EntityLayout(RecordedMapping mapping, Class<?> type) {
        this.mapping = mapping;
        this.model = mapping.entities()
                .values()
                .iterator()
                .next()
                .get(0)
                .entity()
                .getFactory()
                .getMappingMetamodel();
        EntityPersister found =
                model.findEntityDescriptor(HibernateProxy.class.isAssignableFrom(type) ? type.getSuperclass() : type);
        if (found == null
                || hierarchy(found).allMatch(name -> mapping.ofEntity(name).isEmpty())) {
            throw new IllegalArgumentException(type.getName() + " has no history: the recorded entities are "
                    + new TreeSet<>(mapping.entities().keySet()) + ". Add it to blockdb.entities");
        }
        this.entity = found;
    }

    /** Returns the name of an entity, followed by those of its subtypes in alphabetical order. */
    private static Stream<String> hierarchy(EntityPersister root) {
        return Stream.concat(
                        Stream.of(root.getEntityName()),
                        root.getSubclassEntityNames().stream().sorted())
                .distinct();
    }

    /** Returns the recorded tables, starting with the entity's own, in the same order in every process. */
    public List<Part> parts() {
        List<CollectionPersister> collections = new ArrayList<>();
        model.forEachCollectionDescriptor(collections::add);
        return Stream.concat(
                        ownParts(),
                        collections.stream()
                                .filter(this::isOwnedById)
                                .sorted(Comparator.comparing(CollectionPersister::getRole))
                                .flatMap(this::partsOf))
                .distinct()
                .toList();
    }

    /** Returns whether a collection belongs to this entity type, and refers to it by its id. */
    private boolean isOwnedById(CollectionPersister collection) {
        EntityPersister owner = collection.getOwnerEntityPersister();
        List<String> target = MappedValues.columnsOf(
                collection.getAttributeMapping().getKeyDescriptor().getTargetPart());
        return (owner.isSubclassEntityName(entity.getEntityName())
                        || entity.isSubclassEntityName(owner.getEntityName()))
                && ownParts().anyMatch(part -> part.idColumns().equals(target));
    }

    private Stream<Part> ownParts() {
        return hierarchy(entity)
                .flatMap(name -> mapping.ofEntity(name).stream())
                .map(table -> new Part(table.table(), table.key(), tenantColumn(entity)));
    }

    private Stream<Part> partsOf(CollectionPersister collection) {
        List<String> owner = CollectionTable.ownerColumns(collection);
        Stream<RecordedTable> tables;
        String tenantColumn;
        if (collection.isOneToMany()) {
            EntityValuedModelPart element =
                    (EntityValuedModelPart) collection.getAttributeMapping().getElementDescriptor();
            tenantColumn = tenantColumn(element.getEntityMappingType().getEntityPersister());
            tables = hierarchy(element.getEntityMappingType().getEntityPersister())
                    .flatMap(name -> mapping.ofEntity(name).stream()
                            .map(EntityTable::table)
                            .filter(table -> table.columns().keySet().containsAll(owner))
                            .limit(1));
        } else {
            tenantColumn = null;
            // The inverse side of a many-to-many association finds the join table through the owning side.
            tables = mapping.collections().values().stream()
                    .flatMap(List::stream)
                    .filter(written -> written.elements() == null
                            && sqlTableOf(written.collection()).equals(sqlTableOf(collection)))
                    .map(CollectionTable::table)
                    .filter(table -> table.columns().keySet().containsAll(owner));
        }
        return tables.map(table -> new Part(table, owner, tenantColumn));
    }

    private static String sqlTableOf(CollectionPersister collection) {
        return collection.getAttributeMapping().getKeyDescriptor().getKeyTable();
    }

    /**
     * Returns the calling thread's tenant. The result is empty if the factory has no tenant resolver, or the tenant is
     * a root that sees all rows.
     *
     * @throws IllegalStateException if the tenant's column is not recorded
     */
    public Optional<Tenant> currentTenant() {
        CurrentTenantIdentifierResolver<Object> resolver = entity.getFactory().getCurrentTenantIdentifierResolver();
        if (resolver == null) {
            return Optional.empty();
        }
        Object id = resolver.resolveCurrentTenantIdentifier();
        if (id != null && resolver.isRoot(id)) {
            return Optional.empty();
        }
        String column = tenantColumn(entity);
        if (column == null) {
            return Optional.of(new Tenant(Set.of(), null, id));
        }
        Set<String> tables = ownParts()
                .filter(part -> part.table().columns().containsKey(column))
                .map(part -> part.table().name())
                .collect(Collectors.toSet());
        if (tables.isEmpty()) {
            throw new IllegalStateException("cannot tell which tenant may read the history of " + entity.getEntityName()
                    + ", because its column " + column + " is not recorded: remove it from blockdb.exclude");
        }
        return Optional.of(new Tenant(tables, column, id));
    }

    private static @Nullable String tenantColumn(EntityPersister type) {
        List<String> columns = new ArrayList<>();
        type.forEachAttributeMapping(attribute -> {
            if (isTenantId(attribute)) {
                columns.addAll(MappedValues.columnsOf(attribute));
            }
        });
        return columns.isEmpty() ? null : columns.get(0);
    }

    private static boolean isTenantId(AttributeMapping attribute) {
        PropertyAccess access = attribute.getPropertyAccess();
        return access != null
                && access.getGetter().getMember() instanceof AnnotatedElement member
                && member.isAnnotationPresent(TenantId.class);
    }

    /** Returns whether the entity's id is a single string. */
    public boolean hasStringId() {
        return entity.getIdentifierMapping().getJavaType().getJavaTypeClass() == String.class;
    }

    /**
     * Returns the components of an id in the string forms that record keys have.
     *
     * @throws IllegalArgumentException if the id has another class than the entity's, or a component whose string form
     *     depends on the column
     */
    public List<String> texts(Object id) {
        ModelPart part = entity.getIdentifierMapping();
        if (part instanceof BasicValuedModelPart basic) {
            return List.of(text(id, basic.getJdbcMapping()));
        }
        Class<?> expected = part.getJavaType().getJavaTypeClass();
        if (!expected.isInstance(id)) {
            throw new IllegalArgumentException("the id of " + entity.getEntityName() + " is a " + expected.getName()
                    + ", not a " + id.getClass().getName());
        }
        List<String> texts = new ArrayList<>();
        part.breakDownJdbcValues(
                id, (position, value, column) -> texts.add(text(value, column.getJdbcMapping())), null);
        return Collections.unmodifiableList(texts);
    }

    @SuppressWarnings("EnumOrdinal") // The mapping stores the ordinal in the column.
    private String text(Object value, JdbcMapping column) {
        if (value instanceof Enum<?> constant) {
            return column.getJdbcType().isInteger() ? Integer.toString(constant.ordinal()) : constant.name();
        } else if (value instanceof Boolean flag) {
            return flag ? "t" : "f";
        } else if (Stream.of(Long.class, Integer.class, Short.class, Byte.class, BigInteger.class)
                        .anyMatch(type -> type.isInstance(value))
                || Stream.of(String.class, Character.class, UUID.class, LocalDate.class)
                        .anyMatch(type -> type.isInstance(value))) {
            return value.toString();
        }
        throw new IllegalArgumentException("cannot find " + entity.getEntityName() + " by an id with "
                + (value == null ? "null" : "a " + value.getClass().getName())
                + ": pass the key of its record as a string");
    }
}
