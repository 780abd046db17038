package io.blockdb.hibernate;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.blockdb.hibernate.AuditedShop.Item;
import io.blockdb.hibernate.AuditedShop.Label;
import io.blockdb.hibernate.AuditedShop.Purchase;
import io.blockdb.records.ChangePage;
import io.blockdb.records.ChangeQuery;
import io.blockdb.records.PastState;
import io.blockdb.testing.Seed;
import jakarta.persistence.EntityManager;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.hibernate.Version;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lets Envers and this library record the same random transactions, and compares their answers. */
@Tag("gate")
class EnversComparisonTest {
    private static final int TRANSACTIONS = 60;
    private static final List<Long> IDS = List.of(1L, 11L, 2L);
    private static final List<String> USERS = List.of("ann", "bob", "cid");

    private final Random random = Seed.random();

    /** For each transaction, a time after its delivery and before the next transaction. */
    private final List<Instant> times = new ArrayList<>();

    private Application app;
    private int counter;

    @Test
    void bothGiveTheSameAnswers(@TempDir Path temp) throws Exception {
        assumeFalse(Version.getVersionString().startsWith("6."), "only the newest Hibernate comes with its Envers");
        try (Application opened = new Application(Application.h2(), temp)) {
            app = opened.boot(AuditedShop.entities(), choice -> choice.entities("Purchase", "Item"), "create-drop")
                    .load();
            transact(entities -> IDS.forEach(id -> {
                Label label = new Label();
                label.id = id;
                entities.persist(label);
            }));
            for (int i = 0; i < TRANSACTIONS; i++) {
                transact(this::changeSome);
            }
            try (EntityManager entities = app.factory.openSession()) {
                for (long id : IDS) {
                    assertSame(AuditedShop.history(entities, id), history(id));
                    for (Instant time : times) {
                        assertEquals(AuditedShop.state(entities, id, time), state(id, time), id + " at " + time);
                    }
                }
                compareItems(entities);
            }
        }
    }

    private void compareItems(EntityManager entities) {
        ChangeQuery all = ChangeQuery.all();
        for (int i = 0; i < 10; i++) {
            int first = random.nextInt(times.size());
            Instant from = times.get(first);
            Instant until = times.get(random.nextInt(first, times.size()));
            assertEquals(
                    AuditedShop.itemsChangedBetween(entities, from, until),
                    items(all.from(from).until(until)));
        }
        for (String user : USERS) {
            assertEquals(AuditedShop.itemsChangedBy(entities, user), items(all.by(user)));
        }
        assertSame(AuditedShop.itemsChangedBetween(entities, Instant.EPOCH, Instant.now()), items(all));
        assertEquals(
                AuditedShop.updatesOfPieces(entities),
                items(all.field("pieces")).stream()
                        .filter(line -> !line.contains("DEL"))
                        .toList());
    }

    private static void assertSame(List<String> ofEnvers, List<String> ours) {
        assertFalse(ofEnvers.isEmpty());
        assertEquals(ofEnvers, ours);
    }

    private void transact(Consumer<EntityManager> work) {
        String ticket = "T-" + times.size();
        AuditedShop.TICKET.set(ticket);
        app.as(pick(USERS), entities -> {
            app.history.setReason(entities, ticket);
            work.accept(entities);
        });
        AuditedShop.TICKET.remove();
        app.awaitRelay();
        // Envers keeps milliseconds, so leave a whole one free on either side.
        Instant time = Instant.now().plusMillis(2);
        await("the clock", () -> Instant.now().isAfter(time.plusMillis(2)));
        times.add(time);
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Changes one or two purchases. Each change has a net effect, because only Envers records one that has none. */
    private void changeSome(EntityManager entities) {
        List<Long> ids = new ArrayList<>(IDS);
        Collections.shuffle(ids, random);
        Purchase first = entities.find(Purchase.class, ids.get(0));
        Purchase second = entities.find(Purchase.class, ids.get(1));
        if (first != null && second != null && !first.items.isEmpty() && random.nextInt(5) == 0) {
            Item moved = anyItem(first);
            first.items.remove(moved);
            second.items.add(moved);
            moved.purchase = second;
        } else {
            ids.subList(0, 1 + random.nextInt(2)).forEach(id -> change(entities, id));
        }
    }

    private Item anyItem(Purchase purchase) {
        return pick(purchase.items.stream()
                .sorted(Comparator.comparingLong(item -> item.id))
                .toList());
    }

    private void change(EntityManager entities, long id) {
        Purchase purchase = entities.find(Purchase.class, id);
        if (purchase == null) {
            purchase = new Purchase();
            purchase.id = id;
            addItem(purchase);
            entities.persist(purchase);
            return;
        }
        int choice = random.nextInt(15);
        switch (choice < 4 && purchase.items.isEmpty() ? 4 : choice) {
            case 0, 1, 2 -> anyItem(purchase).pieces = ++counter;
            case 3 -> {
                Item item = anyItem(purchase);
                purchase.items.remove(item);
                entities.remove(item);
            }
            case 4, 5 -> addItem(purchase);
            case 6 -> purchase.amount = ++counter;
            case 7, 8 -> purchase.city = purchase.city != null && random.nextBoolean() ? null : "city" + ++counter;
            case 9, 10, 11 -> toggle(purchase.labels, entities.find(Label.class, pick(IDS)));
            case 12, 13 -> toggle(purchase.notes, pick(List.of("paid", "sent")));
            default -> entities.remove(purchase);
        }
    }

    private void addItem(Purchase purchase) {
        Item item = new Item();
        item.id = ++counter;
        item.purchase = purchase;
        purchase.items.add(item);
    }

    private static <T> void toggle(Collection<T> elements, T element) {
        if (!elements.remove(element)) {
            elements.add(element);
        }
    }

    private Stream<ChangePage.Entry<Map<String, Object>>> allPages(
            Function<ChangeQuery, ChangePage<Map<String, Object>>> read, ChangeQuery query) {
        List<ChangePage.Entry<Map<String, Object>>> all = new ArrayList<>();
        String cursor = null;
        do {
            var page = read.apply(query.limit(1 + random.nextInt(8)).after(cursor));
            all.addAll(page.changes());
            cursor = page.cursor();
        } while (cursor != null);
        return all.stream();
    }

    private static String revision(ChangePage.Entry<?> change) {
        return change.commit().reason() + " by " + change.version().user();
    }

    private List<String> history(long id) {
        return allPages(query -> app.history.changes(Purchase.class, id, query), ChangeQuery.all())
                .map(EnversComparisonTest::revision)
                .distinct()
                .toList();
    }

    private List<String> state(long id, Instant time) {
        return app.history.at(Purchase.class, id, time).rows().stream()
                .flatMap(EnversComparisonTest::lines)
                .sorted()
                .toList();
    }

    private static Stream<String> lines(PastState.Row<Map<String, Object>> row) {
        Map<String, Object> columns = row.value();
        return switch (row.table()) {
            case "purchase" -> Stream.of("amount " + columns.get("amount"));
            case "shipping" -> Stream.ofNullable(columns.get("city")).map(city -> "city " + city);
            case "item" -> Stream.of("item " + columns.get("id") + " " + columns.get("pieces"));
            case "labelled" -> Stream.of("label " + columns.get("label"));
            default ->
                (columns.get("words") instanceof List<?> all ? all.stream() : Stream.of(columns.get("words")))
                        .map(note -> "note " + note);
        };
    }

    private List<String> items(ChangeQuery query) {
        return allPages(app.history.records("item")::changes, query)
                .map(change -> {
                    var version = change.version();
                    boolean added = version.changes().stream()
                            .anyMatch(field -> field.field().equals("id"));
                    return change.key()
                            + (version.value() == null ? " DEL " : added ? " ADD " : " MOD ")
                            + revision(change);
                })
                .sorted()
                .toList();
    }
}
