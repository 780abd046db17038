package io.blockdb.hibernate.events;

import io.blockdb.client.rows.RowOutbox;
import io.blockdb.hibernate.mapping.CollectionTable;
import io.blockdb.hibernate.mapping.EntityTable;
import io.blockdb.hibernate.mapping.RecordedMapping;
import io.blockdb.hibernate.sql.Selector;
import io.blockdb.hibernate.sql.TableReader;
import java.lang.System.Logger.Level;
import java.lang.ref.WeakReference;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.hibernate.StatelessSession;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.event.spi.AbstractCollectionEvent;
import org.hibernate.event.spi.AutoFlushEvent;
import org.hibernate.event.spi.AutoFlushEventListener;
import org.hibernate.event.spi.FlushEvent;
import org.hibernate.event.spi.FlushEventListener;
import org.hibernate.event.spi.PostDeleteEvent;
import org.hibernate.event.spi.PostDeleteEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.event.spi.PostUpdateEvent;
import org.hibernate.event.spi.PostUpdateEventListener;
import org.hibernate.event.spi.PostUpsertEvent;
import org.hibernate.event.spi.PostUpsertEventListener;
import org.hibernate.event.spi.PreCollectionRecreateEvent;
import org.hibernate.event.spi.PreCollectionRecreateEventListener;
import org.hibernate.event.spi.PreCollectionRemoveEvent;
import org.hibernate.event.spi.PreCollectionRemoveEventListener;
import org.hibernate.event.spi.PreCollectionUpdateEvent;
import org.hibernate.event.spi.PreCollectionUpdateEventListener;
import org.hibernate.event.spi.PreDeleteEvent;
import org.hibernate.event.spi.PreDeleteEventListener;
import org.hibernate.event.spi.PreUpdateEvent;
import org.hibernate.event.spi.PreUpdateEventListener;
import org.hibernate.event.spi.PreUpsertEvent;
import org.hibernate.event.spi.PreUpsertEventListener;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.resource.transaction.spi.TransactionCoordinator;

/**
 * Listens to Hibernate's entity and collection events, and registers the affected rows of recorded tables with the
 * transaction's {@link TransactionRows}. It never vetoes a write.
 *
 * <p>Thread-safe.
 */
final class WriteListener
        implements FlushEventListener,
                AutoFlushEventListener,
                PostInsertEventListener,
                PostUpdateEventListener,
                PostUpsertEventListener,
                PostDeleteEventListener,
                PreUpdateEventListener,
                PreUpsertEventListener,
                PreDeleteEventListener,
                PreCollectionRecreateEventListener,
                PreCollectionUpdateEventListener,
                PreCollectionRemoveEventListener {
    private static final System.Logger LOG = System.getLogger(WriteListener.class.getName());

    /** The number of stack frames between a flush listener and the commit that has caused the flush, with a margin. */
    private static final int COMMIT_FRAMES_MAX = 12;

    /** Fetches the frames up to the commit in one call into the JVM, where the default walker needs two. */
    private static final StackWalker STACK = StackWalker.getInstance(Set.of(), COMMIT_FRAMES_MAX);

    private final RecordedMapping mapping;
    private final RowOutbox outbox;
    private final RelayTables relayTables;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /**
     * Maps each Hibernate transaction coordinator to its {@link TransactionRows}. Sessions that share a connection
     * share a coordinator. Keys and values are weak references, so an abandoned session leaks nothing. Each value stays
     * alive because it is registered as an observer of its coordinator.
     */
    private final Map<TransactionCoordinator, WeakReference<TransactionRows>> transactions =
            Collections.synchronizedMap(new WeakHashMap<>());

    private interface Step {
        void run(TransactionRows rows, SharedSessionContractImplementor session) throws SQLException;
    }

    WriteListener(RecordedMapping mapping, RowOutbox outbox, RelayTables relayTables) {
        this.mapping = mapping;
        this.outbox = outbox;
        this.relayTables = relayTables;
    }

    @Override
    public void onFlush(FlushEvent event) {
        afterFlush(event);
    }

    @Override
    public void onAutoFlush(AutoFlushEvent event) {
        if (event.isFlushRequired()) {
            afterFlush(event);
        }
    }

    @Override
    public void onPostUpdate(PostUpdateEvent event) {
        afterStatement(event);
    }

    @Override
    public void onPostUpsert(PostUpsertEvent event) {
        afterStatement(event);
    }

    @Override
    public void onPostDelete(PostDeleteEvent event) {
        afterStatement(event);
    }

    /** A stateless session returns to the application after each statement, as another session does after a flush. */
    private void afterStatement(Object event) {
        if (EventSessions.of(event) instanceof StatelessSession) {
            afterFlush(event);
        }
    }

    private void afterFlush(Object event) {
        SharedSessionContractImplementor session = Objects.requireNonNull(EventSessions.of(event));
        WeakReference<TransactionRows> known = transactions.get(session.getTransactionCoordinator());
        TransactionRows rows = known == null ? null : known.get();
        if (rows == null || !rows.hasUnflushedWrites()) {
            return;
        }
        if (!rows.mayHaveSavepoint()) {
            rows.afterFlushWithoutSavepoint();
        } else if (!isFlushOfCommit()) {
            rows.afterFlush();
        }
    }

    /**
     * Returns whether the current flush is part of a commit, so that no rollback to a savepoint can follow it. Only the
     * call stack tells. If Hibernate renames the method, the result is false, which merely costs a query.
     */
    private static boolean isFlushOfCommit() {
        return STACK.walk(frames -> frames.limit(COMMIT_FRAMES_MAX)
                .anyMatch(frame -> frame.getMethodName().equals("flushBeforeTransactionCompletion")));
    }

    @Override
    public void onPostInsert(PostInsertEvent event) {
        onEntity(event, event.getPersister(), (rows, session) -> {
            for (EntityTable table : mapping.ofEntity(event.getPersister().getEntityName())) {
                rows.of(table.table()).inserted(List.of(table.row(event.getId(), session)));
            }
        });
    }

    @Override
    public boolean requiresPostCommitHandling(EntityPersister persister) {
        return false;
    }

    @Override
    public boolean onPreUpdate(PreUpdateEvent event) {
        beforeWrite(event, event.getPersister(), event.getId(), false);
        return false;
    }

    @Override
    public boolean onPreUpsert(PreUpsertEvent event) {
        beforeWrite(event, event.getPersister(), event.getId(), false);
        return false;
    }

    @Override
    public boolean onPreDelete(PreDeleteEvent event) {
        beforeWrite(event, event.getPersister(), event.getId(), true);
        String entity = event.getPersister().getEntityName();
        for (CollectionTable table : mapping.ownedBy(entity)) {
            if (table.cascades()) {
                inTransaction(
                        event,
                        entity,
                        (rows, session) -> write(rows, session, table, entity, event.getId(), CollectionWrite.ANY));
            }
        }
        return false;
    }

    private void beforeWrite(Object event, EntityPersister entity, Object id, boolean deletes) {
        onEntity(event, entity, (rows, session) -> {
            for (EntityTable table : mapping.ofEntity(entity.getEntityName())) {
                if (deletes || table.secondary()) {
                    rows.of(table.table()).expectDeletes();
                }
                if (table.secondary()) {
                    rows.of(table.table()).lockSecondary(table.row(id, session));
                } else {
                    rows.of(table.table()).lockOrExpect(table.row(id, session));
                }
            }
        });
    }

    private void onEntity(Object event, EntityPersister entity, Step step) {
        String name = entity.getEntityName();
        if (!mapping.ofEntity(name).isEmpty()) {
            inTransaction(event, name, step);
        }
        if (mapping.untracked().contains(name) && warned.add(name)) {
            LOG.log(
                    Level.WARNING,
                    "BlockDB does not record the writes of " + name
                            + ", because its table belongs to a recorded collection."
                            + " A later edit or reconciliation records a gap. Change the rows through the collection");
        }
        if (!mapping.ownedBy(name).isEmpty() && EventSessions.of(event) instanceof StatelessSession) {
            warnOfUnrecorded("the collections of " + name, "a stateless session");
        }
    }

    @Override
    public void onPreRecreateCollection(PreCollectionRecreateEvent event) {
        onCollection(event, true, CollectionWrite::ofRecreate);
    }

    @Override
    public void onPreUpdateCollection(PreCollectionUpdateEvent event) {
        onCollection(event, false, CollectionWrite::ofUpdate);
    }

    @Override
    public void onPreRemoveCollection(PreCollectionRemoveEvent event) {
        if (event.getCollection() != null) {
            onCollection(event, false, CollectionWrite::ofRemove);
            return;
        }
        // If the owner is detached, the event does not identify the collection, so assume that any of the owner's
        // collections changes.
        String entity = event.getAffectedOwnerEntityName();
        Object owner = event.getAffectedOwnerIdOrNull();
        if (owner != null && !mapping.ownedBy(entity).isEmpty()) {
            inTransaction(event, entity, (rows, session) -> {
                for (CollectionTable table : mapping.ownedBy(entity)) {
                    write(rows, session, table, entity, owner, CollectionWrite.ANY);
                }
            });
        }
    }

    /**
     * Registers the rows that Hibernate is about to write for a collection event.
     *
     * @param isNew whether this flush creates the collection, so that it has a current persister but no loaded one
     * @param plan predicts the written rows for this kind of event
     */
    private void onCollection(
            AbstractCollectionEvent event,
            boolean isNew,
            BiFunction<CollectionTable, CollectionWrite.State, CollectionWrite> plan) {
        SharedSessionContractImplementor eventSession = EventSessions.of(event);
        if (eventSession == null) {
            return;
        }
        PersistentCollection<?> collection = event.getCollection();
        CollectionEntry entry = eventSession.getPersistenceContextInternal().getCollectionEntry(collection);
        CollectionPersister persister =
                entry == null ? null : isNew ? entry.getCurrentPersister() : entry.getLoadedPersister();
        if (entry == null || persister == null) {
            warnOfUnrecorded(
                    "a collection of " + event.getAffectedOwnerEntityName(), "a session that has forgotten it");
            return;
        }
        for (CollectionTable table : mapping.ofCollection(persister.getRole())) {
            Object owner = Objects.requireNonNullElse(
                    event.getAffectedOwnerIdOrNull(), isNew ? entry.getCurrentKey() : entry.getLoadedKey());
            CollectionWrite write = plan.apply(
                    table,
                    new CollectionWrite.State(
                            collection,
                            !isNew && entry.isSnapshotEmpty(collection),
                            persister.isAffectedByEnabledFilters(eventSession)));
            if (!write.isEmpty()) {
                String entity = event.getAffectedOwnerEntityName();
                inTransaction(
                        event,
                        persister.getRole(),
                        (rows, session) -> write(rows, session, table, entity, owner, write));
            }
        }
    }

    private void write(
            TransactionRows rows,
            SharedSessionContractImplementor session,
            CollectionTable table,
            String entity,
            Object owner,
            CollectionWrite write)
            throws SQLException {
        TableReader reader = rows.reader(table.table());
        if (reader.isByOwner()) {
            TouchedOwners touched = rows.byOwner(table.table());
            Selector collection = table.rowsOf(owner, session);
            // Lock the record through the owner's primary row, if the owner's entity has a recorded table. It may have
            // none: an event without the owner object names only the class that declares the collection.
            boolean isNew = false;
            for (EntityTable ofOwner :
                    mapping.ofEntity(entity).stream().limit(1).toList()) {
                TouchedRows ownerRows = rows.of(ofOwner.table());
                Selector ownerRow = ofOwner.row(owner, session);
                isNew = reader.knowsOwnRows() ? ownerRows.isInserted(ownerRow) : ownerRows.lockOrExpect(ownerRow);
                if (reader.knowsOwnRows() && !isNew && !write.onlyInserts()) {
                    touched.lockRecord(collection, ofOwner.table(), ownerRow);
                }
            }
            touched.beforeWrite(collection, isNew, write);
            return;
        }
        TouchedRows touched = rows.of(table.table());
        if (!write.onlyInserts()) {
            touched.expectDeletes();
        }
        if (write.extent() != CollectionWrite.Extent.LISTED) {
            touched.lockAll(table.rowsOf(owner, session));
        }
        touched.lock(write.changed().stream()
                .map(member -> table.row(owner, member, session))
                .toList());
        touched.inserted(write.inserted().stream()
                .map(member -> table.row(owner, member, session))
                .toList());
    }

    private void inTransaction(Object event, String subject, Step step) {
        SharedSessionContractImplementor session = EventSessions.of(event);
        if (session == null) {
            warnOfUnrecorded(subject, "a stateless session of Hibernate 6");
        } else if (!session.getTransactionCoordinator().isTransactionActive()) {
            warnOfUnrecorded(subject, "a session without a transaction");
        } else {
            TransactionRows rows = rowsOf(session.getTransactionCoordinator());
            rows.enter(session);
            try {
                step.run(rows, session);
            } catch (SQLException e) {
                // SQLSTATE class 42 includes errors for missing privileges.
                String advice = String.valueOf(e.getSQLState()).startsWith("42")
                        ? ". Check that the user has SELECT and UPDATE on its tables, because a lock needs both"
                        : "";
                throw rows.failure("could not lock and read " + subject + " for its history" + advice, e);
            }
        }
    }

    /** Sets the reason of a session's current transaction. */
    void setReason(SharedSessionContractImplementor session, String reason) {
        rowsOf(session.getTransactionCoordinator()).setReason(reason);
    }

    private TransactionRows rowsOf(TransactionCoordinator coordinator) {
        WeakReference<TransactionRows> known = transactions.get(coordinator);
        TransactionRows rows = known == null ? null : known.get();
        if (rows == null) {
            rows = new TransactionRows(outbox, relayTables);
            coordinator.addObserver(rows);
            transactions.put(coordinator, new WeakReference<>(rows));
        }
        return rows;
    }

    /**
     * Logs a warning about a write that cannot be recorded, once per subject and kind of session. The write proceeds
     * unrecorded, like a write in native SQL, because rejecting it would break the application. The outbox relay
     * detects the change later, so it is not attributed to the wrong user.
     */
    private void warnOfUnrecorded(String subject, String writer) {
        if (warned.add(subject + writer)) {
            LOG.log(
                    Level.WARNING,
                    "BlockDB cannot see how " + writer + " changes " + subject
                            + ". The next edit or reconciliation records a gap. Use an ordinary session in a transaction");
        }
    }
}
