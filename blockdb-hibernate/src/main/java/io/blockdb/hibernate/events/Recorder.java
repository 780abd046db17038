package io.blockdb.hibernate.events;

import io.blockdb.client.rows.RowOutbox;
import io.blockdb.hibernate.mapping.Choice;
import io.blockdb.hibernate.mapping.RecordedMapping;
import io.blockdb.hibernate.sql.RecordedTable;
import jakarta.persistence.EntityManager;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hibernate.SessionFactory;
import org.hibernate.SessionFactoryObserver;
import org.hibernate.boot.Metadata;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.jspecify.annotations.Nullable;

/**
 * Installs the event listeners that record the writes of one Hibernate session factory in an outbox.
 *
 * <p>Thread-safe.
 */
public final class Recorder {
    /** The mapping and the listener of the recorded factory. */
    private record Installed(SessionFactoryImplementor factory, RecordedMapping mapping, WriteListener listener) {}

    private final RowOutbox outbox;
    private final Choice choice;
    private final AtomicBoolean attached = new AtomicBoolean();
    private volatile @Nullable List<RecordedTable> tables;
    private volatile @Nullable RelayTables relayTables;
    private volatile @Nullable Installed installed;

    public Recorder(RowOutbox outbox, Choice choice) {
        this.outbox = outbox;
        this.choice = choice;
    }

    /** Returns the recorded tables, or an empty optional until the session factory has been built. */
    public Optional<List<RecordedTable>> tables() {
        return Optional.ofNullable(tables);
    }

    /** Returns what is known about the relay's tables, or an empty optional until the factory has been built. */
    public Optional<RelayTables> relayTables() {
        return Optional.ofNullable(relayTables);
    }

    /**
     * Arranges for the listeners to be installed at the end of the factory's constructor, when its mapping is complete.
     * The application cannot use the factory before then, so no write is missed.
     */
    void attach(Metadata metadata, SessionFactoryImplementor factory) {
        if (attached.getAndSet(true)) {
            throw new IllegalStateException(
                    "an EntityHistory records one EntityManagerFactory, and this is the second: give it its own");
        }
        WatchingProvider.install(factory);
        factory.addObserver(new SessionFactoryObserver() {
            @Override
            public void sessionFactoryCreated(SessionFactory created) {
                RecordedMapping mapping = RecordedMapping.of(metadata, factory, choice);
                outbox.createSourceTables();
                RelayTables ofRelay = RelayTables.start(outbox, mapping.tables());
                relayTables = ofRelay;
                WriteListener listener = new WriteListener(mapping, outbox, ofRelay);
                listen(factory.getEventEngine().getListenerRegistry(), listener);
                installed = new Installed(factory, mapping, listener);
                tables = mapping.tables();
            }

            @Override
            public void sessionFactoryClosed(SessionFactory closed) {
                relayTables().ifPresent(RelayTables::release);
            }
        });
    }

    private Installed installed() {
        Installed known = installed;
        if (known == null) {
            throw new IllegalStateException(
                    "no EntityManagerFactory is recorded: build one with the EntityHistory's settings first");
        }
        return known;
    }

    /** Returns the recorded mapping, or throws an {@link IllegalStateException} until the factory has been built. */
    public RecordedMapping mapping() {
        return installed().mapping();
    }

    /** Sets the reason of an entity manager's current transaction, and throws if it has none that is recorded. */
    public void setReason(EntityManager entities, String reason) {
        SharedSessionContractImplementor session = sessionOf(entities);
        if (session == null || !session.getTransactionCoordinator().isTransactionActive()) {
            throw new IllegalStateException("a reason belongs to a transaction, and the EntityManager has none: call"
                    + " setReason after the transaction has begun, as in a method with @Transactional");
        } else if (!session.getFactory().getUuid().equals(installed().factory().getUuid())) {
            throw new IllegalArgumentException(
                    "the EntityManager belongs to a factory that this history does not record");
        }
        installed().listener().setReason(session, reason);
    }

    /**
     * Returns the session behind an entity manager, or null if Spring's shared proxy has none in this thread.
     * {@code isJoinedToTransaction} cannot tell: with open-in-view, Spring answers false within a transaction.
     */
    private static @Nullable SharedSessionContractImplementor sessionOf(EntityManager entities) {
        try {
            return entities.unwrap(SharedSessionContractImplementor.class);
        } catch (IllegalStateException noSession) {
            return null;
        }
    }

    private static void listen(EventListenerRegistry events, WriteListener listener) {
        events.getEventListenerGroup(EventType.FLUSH).appendListener(listener);
        events.getEventListenerGroup(EventType.AUTO_FLUSH).appendListener(listener);
        events.getEventListenerGroup(EventType.POST_INSERT).appendListener(listener);
        events.getEventListenerGroup(EventType.POST_UPDATE).appendListener(listener);
        events.getEventListenerGroup(EventType.POST_UPSERT).appendListener(listener);
        events.getEventListenerGroup(EventType.POST_DELETE).appendListener(listener);
        events.getEventListenerGroup(EventType.PRE_UPDATE).appendListener(listener);
        events.getEventListenerGroup(EventType.PRE_UPSERT).appendListener(listener);
        events.getEventListenerGroup(EventType.PRE_DELETE).appendListener(listener);
        events.getEventListenerGroup(EventType.PRE_COLLECTION_RECREATE).appendListener(listener);
        events.getEventListenerGroup(EventType.PRE_COLLECTION_UPDATE).appendListener(listener);
        events.getEventListenerGroup(EventType.PRE_COLLECTION_REMOVE).appendListener(listener);
    }
}
