package io.blockdb.hibernate.mapping;

import io.blockdb.client.rows.SecretNames;
import io.blockdb.hibernate.sql.Product;
import io.blockdb.hibernate.sql.RecordedTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hibernate.MappingException;
import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.dialect.Dialect;
import org.hibernate.dialect.H2Dialect;
import org.hibernate.dialect.MySQLDialect;
import org.hibernate.dialect.PostgreSQLDialect;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.mapping.Collection;
import org.hibernate.mapping.Column;
import org.hibernate.mapping.Join;
import org.hibernate.mapping.OneToMany;
import org.hibernate.mapping.PersistentClass;
import org.hibernate.mapping.Table;
import org.hibernate.mapping.UnionSubclass;
import org.hibernate.metamodel.mapping.JdbcMapping;
import org.hibernate.metamodel.mapping.ModelPart;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.descriptor.jdbc.JdbcLiteralFormatter;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link RecordedMapping} from Hibernate's metadata. A chosen entity is recorded with its whole inheritance
 * hierarchy, and with the tables of its collections. Every entity or collection that writes to one of those tables is
 * then tracked, even if it was not chosen.
 */
final class MappingReader {
    private static final Pattern ASSIGNMENTS = Pattern.compile("(?is)^\\s*update\\b.*?\\bset\\b(.*?)\\bwhere\\b");
    private static final Pattern ASSIGNED_COLUMN = Pattern.compile("(?U)(\\w+)[\"`]?\\s*=");

    private final Metadata metadata;
    private final SessionFactoryImplementor factory;
    private final Product product;
    private final ColumnChoice columns;

    /** The entities that the settings name, with their whole inheritance hierarchies. */
    private final Set<PersistentClass> chosenEntities = new LinkedHashSet<>();

    private final ColumnRoles roles;

    /** The recorded tables that store entities, keyed by their qualified SQL names. */
    private final Map<String, RecordedTable> entityTables = new LinkedHashMap<>();

    private final Map<String, RecordedTable> collectionTables = new LinkedHashMap<>();
    private final Map<String, List<EntityTable>> entities = new HashMap<>();
    private final Map<String, List<CollectionTable>> collections = new HashMap<>();
    private final Map<String, List<CollectionTable>> owned = new HashMap<>();

    MappingReader(Metadata metadata, SessionFactoryImplementor factory, Choice choice) {
        this.metadata = metadata;
        this.factory = factory;
        Dialect dialect = factory.getJdbcServices().getDialect();
        this.product = productOf(dialect);
        this.columns = new ColumnChoice(choice, dialect);
        new TreeSet<>(choice.entities())
                .forEach(name -> chosenEntities.addAll(hierarchyOf(find(name).getRootClass())));
        this.roles = new ColumnRoles(metadata, chosenEntities, columns::nameOf);
    }

    private static Product productOf(Dialect dialect) {
        if (dialect instanceof H2Dialect) {
            return Product.H2;
        } else if (dialect instanceof MySQLDialect) {
            return Product.MYSQL;
        } else if (dialect instanceof PostgreSQLDialect) {
            return Product.POSTGRESQL;
        }
        throw refusal(
                "the dialect " + dialect.getClass().getName(),
                "it knows only the SQL of H2, MariaDB, MySQL and PostgreSQL. Use Outbox.add instead");
    }

    RecordedMapping read() {
        if (factory.getSessionFactoryOptions().isMultiTenancyEnabled() || hasTenantSchemaMapper()) {
            throw refusal("tenants with their own databases or schemas", "their rows would share records");
        }
        chosenEntities.forEach(entity -> tablesOf(entity).forEach(table -> addEntityTable(entity, table)));
        metadata.getEntityBindings().forEach(this::addWriter);
        List<Collection> all = metadata.getCollectionBindings().stream()
                .sorted(Comparator.comparing(collection -> !chosenEntities.contains(collection.getOwner())))
                .toList();
        for (Collection collection : all) {
            if (collection.getElement() instanceof OneToMany association) {
                addAssociation(collection, association.getAssociatedClass());
            } else if (!collection.isInverse()) {
                addCollectionTable(collection, chosenEntities.contains(collection.getOwner()));
            }
        }
        columns.requireAllMatched();
        return new RecordedMapping(
                Stream.concat(entityTables.values().stream(), collectionTables.values().stream())
                        .toList(),
                entities,
                collections,
                owned,
                metadata.getEntityBindings().stream()
                        .filter(this::mapsCollectionTable)
                        .map(PersistentClass::getEntityName)
                        .collect(Collectors.toUnmodifiableSet()));
    }

    /** Returns whether a {@code TenantSchemaMapper} is configured. Hibernate 6.6 lacks that feature and its getter. */
    private boolean hasTenantSchemaMapper() {
        try {
            return SessionFactoryOptions.class
                            .getMethod("getTenantSchemaMapper")
                            .invoke(factory.getSessionFactoryOptions())
                    != null;
        } catch (NoSuchMethodException olderHibernate) {
            return false;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("BlockDB cannot read the tenant settings of this Hibernate", e);
        }
    }

    private PersistentClass find(String name) {
        return metadata.getEntityBindings().stream()
                .filter(entity -> name.equals(entity.getJpaEntityName()) || name.equals(entity.getEntityName()))
                .findAny()
                .orElseThrow(() -> new MappingException("blockdb.entities has '" + name + "', but the entities are "
                        + metadata.getEntityBindings().stream()
                                .map(PersistentClass::getJpaEntityName)
                                .sorted()
                                .toList()));
    }

    private static List<PersistentClass> hierarchyOf(PersistentClass entity) {
        return Stream.concat(Stream.of(entity), entity.getSubclasses().stream()).toList();
    }

    /** Returns the tables that inserting an entity may write to, starting with its primary table. */
    private static List<Table> tablesOf(PersistentClass entity) {
        List<Table> tables = new ArrayList<>(
                entity instanceof UnionSubclass ? List.of(entity.getTable()) : entity.getTableClosure());
        entity.getJoinClosure().stream()
                .filter(join -> !join.isInverse())
                .map(Join::getTable)
                .forEach(tables::add);
        return tables.stream()
                .filter(table -> !table.isAbstractUnionTable())
                .distinct()
                .toList();
    }

    private String sqlOf(Table table) {
        return table.getQualifiedName(factory.getSqlStringGenerationContext());
    }

    private EntityPersister persisterOf(PersistentClass entity) {
        return factory.getMappingMetamodel().getEntityDescriptor(entity.getEntityName());
    }

    private List<String> keyOf(PersistentClass entity, Table table) {
        List<String> key = new ArrayList<>();
        persisterOf(entity).visitConstraintOrderedTables((sql, visit) -> {
            if (key.isEmpty() && sql.equals(sqlOf(table))) {
                visit.get().accept((position, column) -> key.add(MappedValues.plain(column.getSelectionExpression())));
            }
        });
        return key;
    }

    private void addEntityTable(PersistentClass entity, Table table) {
        if (table.isSubselect() || table.isView()) {
            throw refusal(entity.getEntityName(), "it is mapped to a query. Record the entities of its tables");
        } else if (entityTables.containsKey(sqlOf(table))) {
            return;
        }
        ModelPart id = persisterOf(entity).getIdentifierMapping();
        List<String> key = keyOf(entity, table);
        if (table.getPrimaryKey() != null && table.getPrimaryKey().getColumnSpan() > key.size()) {
            throw refusal(entity.getEntityName(), "its primary key has more columns than its id " + key);
        }
        id.forEachSelectable((position, column) -> {
            if (column.getJdbcMapping().getJdbcType().isFloat()) {
                throw refusal(entity.getEntityName(), "its id has a floating-point number, which has no exact text");
            }
        });
        // Omit the version column. Hibernate can increment it without firing an event, which would look like an
        // unrecorded change.
        List<String> version = entity.getVersion() == null
                        || !entity.getIdentityTable().equals(table)
                ? List.of()
                : entity.getVersion().getColumns().stream().map(columns::nameOf).toList();
        ColumnChoice.Recorded recorded =
                columns.recorded(table, roles, version, hasSecretKey(table, id) ? key : List.of());
        requireRecorded(entity.getEntityName(), table, key, recorded.sql());
        RecordedTable.Details details = new RecordedTable.Details(recorded.lobs(), recorded.cleared(), null);
        entityTables.put(
                sqlOf(table),
                new RecordedTable(
                        product, columns.ledgerName(table), sqlOf(table), recorded.sql(), key, null, details));
    }

    private boolean hasSecretKey(Table table, ModelPart key) {
        List<Boolean> integers = new ArrayList<>();
        key.forEachSelectable((position, column) ->
                integers.add(column.getJdbcMapping().getJdbcType().isInteger()));
        return integers.contains(false) && SecretNames.suggestsSecretKey(columns.nameOf(table));
    }

    private void requireRecorded(String subject, Table table, List<String> key, Map<String, String> recorded) {
        if (!recorded.keySet().containsAll(key)) {
            throw refusal(
                    subject,
                    "its rows in " + columns.nameOf(table) + " are found by " + key
                            + ", so none of these columns may be excluded or look like a secret."
                            + " If one holds no secret, add it to blockdb.include");
        }
    }

    private void addWriter(PersistentClass entity) {
        for (Table table : tablesOf(entity)) {
            RecordedTable recorded = entityTables.get(sqlOf(table));
            if (recorded != null) {
                List<String> key = keyOf(entity, table);
                if (!Set.copyOf(key).equals(Set.copyOf(recorded.key()))) {
                    throw refusal(
                            entity.getEntityName(),
                            "it finds the rows of " + columns.nameOf(table) + " by " + key + ", and another entity by "
                                    + recorded.key());
                }
                boolean secondary = entity.getJoinClosure().stream()
                        .anyMatch(join -> join.getTable().equals(table));
                entities.computeIfAbsent(entity.getEntityName(), unused -> new ArrayList<>())
                        .add(new EntityTable(persisterOf(entity), recorded, key, secondary));
            }
        }
        requireVisibleDelete(entity);
    }

    /**
     * Rejects an entity whose {@code @SQLDelete} is a soft delete that sets only unrecorded columns. Such a delete
     * would leave the ledger record unchanged, and no comparison of rows with records could detect the delete.
     */
    private void requireVisibleDelete(PersistentClass entity) {
        List<EntityTable> tables = entities.getOrDefault(entity.getEntityName(), List.of());
        Matcher update = ASSIGNMENTS.matcher(Objects.requireNonNullElse(entity.getCustomSQLDelete(), ""));
        if (tables.isEmpty() || !update.find()) {
            return;
        }
        List<String> assigned = ASSIGNED_COLUMN
                .matcher(update.group(1))
                .results()
                .map(found -> found.group(1))
                .toList();
        boolean visible = tables.stream()
                .flatMap(table -> table.table().columns().keySet().stream())
                .anyMatch(column -> assigned.stream().anyMatch(column::equalsIgnoreCase));
        if (!assigned.isEmpty() && !visible) {
            throw refusal(
                    entity.getEntityName(),
                    "its @SQLDelete sets only " + assigned
                            + ", which is not recorded, so a delete would leave no trace."
                            + " Map that column, for example with @Column(insertable = false, updatable = false)");
        }
    }

    private boolean mapsCollectionTable(PersistentClass entity) {
        return tablesOf(entity).stream().anyMatch(table -> collectionTables.containsKey(sqlOf(table)));
    }

    /**
     * Registers a one-to-many association as a writer of the recorded tables that store its elements. The association
     * writes an element's row if it owns the row's foreign key, or stores a list index or map key in the row.
     */
    private void addAssociation(Collection collection, PersistentClass element) {
        boolean writesIndex = collection instanceof org.hibernate.mapping.Map map
                ? map.getMapKeyPropertyName() == null
                : collection.isIndexed();
        if (collection.isInverse() && !writesIndex) {
            return;
        }
        CollectionPersister persister = persisterOf(collection);
        Set<String> seen = new LinkedHashSet<>();
        for (PersistentClass entity : hierarchyOf(element)) {
            Table table = entity instanceof UnionSubclass ? entity.getTable() : collection.getCollectionTable();
            RecordedTable recorded = entityTables.get(sqlOf(table));
            if (recorded != null && seen.add(sqlOf(table))) {
                requireOwnerId(collection);
                requireRecorded(
                        collection.getRole(), table, CollectionTable.ownerColumns(persister), recorded.columns());
                add(collection, recorded, new EntityTable(persisterOf(element), recorded, keyOf(entity, table), false));
            }
        }
    }

    private void addCollectionTable(Collection collection, boolean chosen) {
        Table table = collection.getCollectionTable();
        if (entityTables.containsKey(sqlOf(table)) || collectionTables.containsKey(sqlOf(table))) {
            throw shared(collection.getRole(), table);
        } else if (!chosen || columns.excludes(columns.nameOf(table))) {
            return;
        }
        requireOwnerId(collection);
        CollectionPersister persister = persisterOf(collection);
        List<String> owner = CollectionTable.ownerColumns(persister);
        ModelPart element = persister.getAttributeMapping().getElementDescriptor();
        Column deleted = collection.getSoftDeleteColumn();
        ColumnChoice.Recorded recorded = columns.recorded(
                table,
                roles,
                deleted == null ? List.of() : List.of(columns.nameOf(deleted)),
                hasSecretKey(table, element) ? MappedValues.columnsOf(element) : List.of());
        requireRecorded(collection.getRole(), table, owner, recorded.sql());
        List<String> key = CollectionTable.keyColumns(persister);
        // If the element only looks like a secret, keep one record for each owner, as when it is omitted. Keys are
        // permanent, and new ones would cut existing records off from their history.
        boolean hasKey = key.stream()
                .allMatch(column -> owner.contains(column)
                        || (recorded.sql().containsKey(column)
                                && !recorded.cleared().contains(column)));
        List<RecordedTable> owners = hierarchyOf(collection.getOwner()).stream()
                .map(entity -> entities.get(entity.getEntityName()))
                .filter(Objects::nonNull)
                .map(tables -> tables.get(0).table())
                .distinct()
                .toList();
        RecordedTable added = new RecordedTable(
                product,
                columns.ledgerName(table),
                sqlOf(table),
                recorded.sql(),
                hasKey ? key : List.of(),
                new RecordedTable.Owner(owner, owners),
                new RecordedTable.Details(
                        recorded.lobs(), recorded.cleared(), deleted == null ? null : notDeleted(persister, deleted)));
        collectionTables.put(sqlOf(table), added);
        add(collection, added, null);
    }

    /**
     * Returns the SQL condition that a collection's row is not soft-deleted. Such rows are recorded as deleted, so a
     * collection has the same history whether or not it inherits its owner's {@code @SoftDelete}, as it does in
     * Hibernate 7 but not in 6.6.
     */
    @SuppressWarnings("unchecked") // The converter and the formatter belong to the same boolean indicator.
    private String notDeleted(CollectionPersister collection, Column indicator) {
        Dialect dialect = factory.getJdbcServices().getDialect();
        JdbcMapping type =
                collection.getAttributeMapping().getSoftDeleteMapping().getJdbcMapping();
        if (type.getJdbcType().isTemporal()) {
            return indicator.getQuotedName(dialect) + " IS NULL";
        }
        Object live = type.convertToRelationalValue(false);
        return indicator.getQuotedName(dialect) + " = "
                + ((JdbcLiteralFormatter<Object>) type.getJdbcLiteralFormatter()).toJdbcLiteral(live, dialect, null);
    }

    private CollectionPersister persisterOf(Collection collection) {
        return factory.getMappingMetamodel().getCollectionDescriptor(collection.getRole());
    }

    private void requireOwnerId(Collection collection) {
        if (collection.getReferencedPropertyName() != null) {
            throw refusal(
                    collection.getRole(),
                    "it refers to its owner by another column than the id. "
                            + (collection.isOneToMany()
                                    ? "Give it a mappedBy"
                                    : excluding(collection.getCollectionTable())));
        }
    }

    private void add(Collection collection, RecordedTable table, @Nullable EntityTable elements) {
        CollectionTable written = new CollectionTable(
                persisterOf(collection),
                table,
                elements,
                collection.getWhere() != null && !collection.getWhere().isBlank(),
                collection.getKey().isCascadeDeleteEnabled());
        collections
                .computeIfAbsent(collection.getRole(), unused -> new ArrayList<>())
                .add(written);
        hierarchyOf(collection.getOwner())
                .forEach(entity -> owned.computeIfAbsent(entity.getEntityName(), unused -> new ArrayList<>())
                        .add(written));
    }

    private String excluding(Table table) {
        return "Add " + columns.nameOf(table) + " to blockdb.exclude";
    }

    private MappingException shared(String subject, Table table) {
        return refusal(
                subject,
                "it shares the table " + columns.nameOf(table)
                        + " with another mapping, and one of them is a collection. Let only one write it, with mappedBy."
                        + " If the other is an entity that is only queried, leave it out of blockdb.entities."
                        + " Or add the table to blockdb.exclude, and record neither");
    }

    private static MappingException refusal(String subject, String reason) {
        return new MappingException("BlockDB cannot record " + subject + ": " + reason);
    }
}
