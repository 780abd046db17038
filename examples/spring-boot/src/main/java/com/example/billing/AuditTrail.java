package com.example.billing;

import io.blockdb.records.Ledger;
import io.blockdb.records.Outbox;
import io.blockdb.records.Records;
import io.blockdb.records.Relay;
import io.blockdb.records.Writes;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import jakarta.transaction.Synchronization;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.hibernate.SharedSessionContract;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Lazy;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** Records each committed change of an invoice in BlockDB, with the user who is logged in. */
@Component
@Lazy(false)
public class AuditTrail implements HealthIndicator, AutoCloseable {
    /** The fields that get a history. */
    public record InvoiceFields(String customer, BigDecimal amount) {}

    /** The collections that may change without a history, such as "Invoice.tags". */
    private static final Set<String> UNRECORDED = Set.of();

    private record Pending(String user, Writes writes) {}

    private final Map<SharedSessionContract, Pending> pending = new ConcurrentHashMap<>();
    private final Ledger ledger;
    private final Records<InvoiceFields> invoices;
    private final DataSource source;
    private final Relay relay;

    AuditTrail(DataSource source, EntityManagerFactory jpa, @Value("${audit.directory}") String directory) {
        this.source = source;
        var sessions = jpa.unwrap(SessionFactoryImplementor.class);
        refuseOwnCollections(sessions, Invoice.class);
        JsonMapper json = new JsonMapper();
        ledger = Ledger.open(Path.of(directory)).withUser(AuditTrail::currentUser);
        invoices = ledger.records("invoices", json::writeValueAsBytes, in -> json.readValue(in, InvoiceFields.class));
        Outbox outbox = Outbox.of(source, ledger);
        ledger.createTable("invoices");
        outbox.createTables();
        recordExistingRows(sessions, Invoice.class);
        relay = outbox.startRelay();

        var events = sessions.getEventListenerRegistry();
        events.getEventListenerGroup(EventType.POST_INSERT)
                .appendListener(e -> saved(e.getSession(), e.getEntity(), e.getId()));
        events.getEventListenerGroup(EventType.POST_UPDATE)
                .appendListener(e -> saved(e.getSession(), e.getEntity(), e.getId()));
        events.getEventListenerGroup(EventType.POST_UPSERT)
                .appendListener(e -> saved(e.getSession(), e.getEntity(), e.getId()));
        events.getEventListenerGroup(EventType.POST_DELETE)
                .appendListener(e -> deleted(e.getSession(), e.getEntity(), e.getId()));
    }

    public Records<InvoiceFields> invoices() {
        return invoices;
    }

    private void saved(SharedSessionContract session, Object entity, Object id) {
        if (entity instanceof Invoice invoice) {
            var fields = new InvoiceFields(invoice.getCustomer(), invoice.getAmount());
            writesOf(session).put(invoices, id.toString(), fields);
        }
    }

    private void deleted(SharedSessionContract session, Object entity, Object id) {
        if (entity instanceof Invoice) {
            writesOf(session).delete(invoices, id.toString());
        }
    }

    /** A collection without mappedBy changes the columns of no entity, so the listeners would miss it. */
    private static void refuseOwnCollections(SessionFactoryImplementor sessions, Class<?> type) {
        sessions.getMappingMetamodel().forEachCollectionDescriptor(collection -> {
            Class<?> owner = collection.getOwnerEntityPersister().getMappedClass();
            String name = collection.getRole().replace(owner.getName(), owner.getSimpleName());
            boolean own = type.isAssignableFrom(owner) || owner.isAssignableFrom(type);
            if (own && !collection.isInverse() && !UNRECORDED.contains(name)) {
                throw new IllegalStateException("the audit trail would miss the changes of " + name
                        + ": give it a mappedBy and record the other entity, or add it to UNRECORDED");
            }
        });
    }

    /** Runs once. Without it, an old row's first editor would seem to have added it, and its delete would not show. */
    private void recordExistingRows(SessionFactoryImplementor sessions, Class<?> type) {
        ledger.createTable("audited_entities");
        Records<String> done = ledger.records("audited_entities", String::getBytes, String::new);
        if (done.latest(type.getSimpleName()).isEmpty()) {
            String query = "select id(e) from " + type.getName() + " e order by 1";
            var ids = sessions.fromTransaction(
                    s -> s.createQuery(query, Object.class).list());
            for (int from = 0; from < ids.size(); from += 100) {
                var some = ids.subList(from, Math.min(from + 100, ids.size()));
                sessions.inTransaction(s ->
                        some.forEach(id -> saved(s, s.find(type, id, LockModeType.PESSIMISTIC_WRITE), id)));
            }
            done.put(type.getSimpleName(), ids.size() + " existing rows");
        }
    }

    private static String currentUser() {
        var login = SecurityContextHolder.getContext().getAuthentication();
        return login == null ? null : login.getName();
    }

    private Writes writesOf(SharedSessionContract session) {
        if (!session.isJoinedToTransaction()) {
            throw new IllegalStateException("the audit trail lacks this change: make it again in a transaction");
        }
        Pending changes = pending.computeIfAbsent(session, this::addAtCommit);
        if (!Objects.equals(changes.user(), currentUser())) {
            session.getTransaction().setRollbackOnly();
            throw new IllegalStateException("two users have made changes: give each user their own transaction");
        }
        return changes.writes();
    }

    /** Hibernate calls beforeCompletion after its last flush. Spring's beforeCommit would come before that flush. */
    private Pending addAtCommit(SharedSessionContract session) {
        Pending changes = new Pending(currentUser(), new Writes());
        Outbox outbox = Outbox.of(source, ledger.withUser(changes::user));
        session.getTransaction().registerSynchronization(new Synchronization() {
            @Override
            public void beforeCompletion() {
                pending.remove(session);
                session.doWork(connection -> outbox.add(connection, changes.writes()));
            }

            @Override
            public void afterCompletion(int status) {
                pending.remove(session);
            }
        });
        return changes;
    }

    @Override
    public Health health() {
        Relay.Status status = relay.status();
        boolean good = status.problem() == null && status.lag().toSeconds() < 60;
        return (good ? Health.up() : Health.down()).withDetail("relay", status).build();
    }

    @Override
    public void close() {
        relay.close();
        ledger.close();
    }
}
