package io.blockdb.hibernate;

import jakarta.persistence.CascadeType;
import jakarta.persistence.CollectionTable;
import jakarta.persistence.Column;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.JoinTable;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.SecondaryTable;
import jakarta.persistence.Table;
import java.time.Instant;
import java.util.Comparator;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.envers.AuditReaderFactory;
import org.hibernate.envers.Audited;
import org.hibernate.envers.RevisionEntity;
import org.hibernate.envers.RevisionListener;
import org.hibernate.envers.RevisionNumber;
import org.hibernate.envers.RevisionTimestamp;
import org.hibernate.envers.RevisionType;
import org.hibernate.envers.query.AuditEntity;
import org.hibernate.envers.query.AuditQuery;
import org.hibernate.envers.query.criteria.AuditCriterion;

/** Entities that Envers audits, and its answers about them. Only this class needs Envers on the class path. */
final class AuditedShop {
    static final ThreadLocal<String> TICKET = new ThreadLocal<>();

    private AuditedShop() {}

    static List<Class<?>> entities() {
        return List.of(Purchase.class, Item.class, Label.class, Revision.class);
    }

    @Entity(name = "Purchase")
    @Table(name = "purchase")
    @SecondaryTable(name = "shipping")
    @Audited
    static class Purchase {
        @Id
        long id;

        int amount;

        @Column(table = "shipping")
        String city;

        @OneToMany(mappedBy = "purchase", cascade = CascadeType.ALL)
        Set<Item> items = new HashSet<>();

        /** The owner's id comes last in the key, and the labels have the same ids as the purchases. */
        @ManyToMany
        @JoinTable(
                name = "labelled",
                joinColumns = @JoinColumn(name = "purchase"),
                inverseJoinColumns = @JoinColumn(name = "label"))
        Set<Label> labels = new HashSet<>();

        @ElementCollection
        @CollectionTable(name = "note", joinColumns = @JoinColumn(name = "purchase"))
        @Column(name = "words")
        Set<String> notes = new HashSet<>();
    }

    @Entity(name = "Item")
    @Table(name = "item")
    @Audited(withModifiedFlag = true)
    static class Item {
        @Id
        long id;

        int pieces;

        @ManyToOne
        @JoinColumn(name = "purchase")
        Purchase purchase;
    }

    @Entity(name = "Label")
    @Table(name = "label")
    @Audited
    static class Label {
        @Id
        Long id;

        Long id() {
            return id;
        }
    }

    @Entity(name = "Revision")
    @RevisionEntity(Signer.class)
    static class Revision {
        @Id
        @GeneratedValue
        @RevisionNumber
        int id;

        @RevisionTimestamp
        long millis;

        String login;
        String ticket;

        @Override
        public String toString() {
            return ticket + " by " + login;
        }
    }

    /** Gives each revision the current user and ticket. */
    public static final class Signer implements RevisionListener {
        @Override
        public void newRevision(Object created) {
            Revision revision = (Revision) created;
            revision.login = Application.USER.get();
            revision.ticket = TICKET.get();
        }
    }

    private static Stream<Object[]> revisions(EntityManager entities, Class<?> type, AuditCriterion... criteria) {
        AuditQuery query = AuditReaderFactory.get(entities).createQuery().forRevisionsOfEntity(type, false, true);
        Stream.of(criteria).forEach(query::add);
        List<?> rows = query.getResultList();
        return rows.stream().map(Object[].class::cast);
    }

    /** Returns the revisions of a purchase and of its items, newest first. */
    static List<String> history(EntityManager entities, long id) {
        return Stream.concat(
                        revisions(entities, Purchase.class, AuditEntity.id().eq(id)),
                        revisions(
                                entities,
                                Item.class,
                                AuditEntity.relatedId("purchase").eq(id)))
                .map(row -> (Revision) row[1])
                .sorted(Comparator.comparingInt(revision -> -revision.id))
                .map(Revision::toString)
                .distinct()
                .toList();
    }

    /** Returns a purchase as it was, as one sorted line for each of its rows. */
    static List<String> state(EntityManager entities, long id, Instant time) {
        Purchase purchase = AuditReaderFactory.get(entities).find(Purchase.class, id, Date.from(time));
        if (purchase == null) {
            return List.of();
        }
        return Stream.of(
                        Stream.of("amount " + purchase.amount),
                        Stream.ofNullable(purchase.city).map(city -> "city " + city),
                        purchase.items.stream().map(item -> "item " + item.id + " " + item.pieces),
                        purchase.labels.stream().map(label -> "label " + label.id()),
                        purchase.notes.stream().map(note -> "note " + note))
                .flatMap(lines -> lines)
                .sorted()
                .toList();
    }

    private static List<String> items(EntityManager entities, AuditCriterion... criteria) {
        return revisions(entities, Item.class, criteria)
                .map(row -> ((Item) row[0]).id + " " + row[2] + " " + row[1])
                .sorted()
                .toList();
    }

    static List<String> itemsChangedBetween(EntityManager entities, Instant from, Instant until) {
        return items(
                entities, AuditEntity.revisionProperty("millis").between(from.toEpochMilli(), until.toEpochMilli()));
    }

    static List<String> itemsChangedBy(EntityManager entities, String user) {
        return items(entities, AuditEntity.revisionProperty("login").eq(user));
    }

    static List<String> updatesOfPieces(EntityManager entities) {
        return items(
                entities,
                AuditEntity.property("pieces").hasChanged(),
                AuditEntity.revisionType().eq(RevisionType.MOD));
    }
}
