package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientException;
import io.blockdb.client.Key;
import io.blockdb.client.OutcomeUnknownException;
import io.blockdb.client.ProvedCommit;
import io.blockdb.client.Scan;
import io.blockdb.db.JsonObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The part of the {@link Application} that writes during an event, in a thread of its own. Each payment is a verified batch of
 * two records. The till never repeats one, and notes its outcome.
 */
final class Till {
    private static final long PAUSE_MILLIS = 250;
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    /** What the client has said about a write. */
    enum Outcome {
        ACKNOWLEDGED,
        /** The server has refused it, or was not reached. */
        REFUSED,
        UNKNOWN
    }

    /**
     * @param times when the ledger got each record, if the payment was acknowledged
     * @param failure the client's message otherwise
     */
    private record Payment(String name, Instant sent, Outcome outcome, Map<Key, Instant> times, String failure) {
        List<Key> keys() {
            return keysOf(name);
        }
    }

    private final Books books;
    private final String prefix;
    private final List<Payment> payments = new CopyOnWriteArrayList<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    private final FutureTask<Void> work = new FutureTask<>(this::takePayments);

    /** Opens a till. No other one may have had its name. */
    Till(Books books, String name) {
        this.books = books;
        this.prefix = name + "/";
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    private static List<Key> keysOf(String payment) {
        return List.of(
                Key.of(Application.PAYMENTS, payment + "/debit"), Key.of(Application.PAYMENTS, payment + "/credit"));
    }

    private Void takePayments() throws Exception {
        while (closing.getCount() > 0) {
            List<Machine> machines = List.copyOf(books.database().machines);
            if (machines.isEmpty()) {
                pause();
                continue;
            }
            List<Object> settings = settings(machines);
            try (BlockDbClient client = Application.client(books.database(), machines)
                    .timeout(PATIENCE)
                    .retryFor(PATIENCE)
                    .build()) {
                do {
                    payments.add(pay(client, prefix + payments.size()));
                } while (pause() && settings.equals(settings(List.copyOf(books.database().machines))));
            }
        }
        return null;
    }

    /** Returns whether the till is still open. */
    private boolean pause() throws InterruptedException {
        return !closing.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** The till reconnects when the operator has handed out other addresses, keys or certificates. */
    private List<Object> settings(List<Machine> machines) throws IOException {
        Deployment database = books.database();
        return List.of(
                machines, Files.readString(database.publicKeys), Files.readString(database.keep.resolve("ca.pem")));
    }

    private static Payment pay(BlockDbClient client, String name) {
        Batch batch = new Batch();
        keysOf(name).forEach(key -> batch.put(key, JsonObjects.toBytes(value(key))));
        Instant sent = Instant.now();
        try {
            Map<Key, Instant> times = new HashMap<>();
            for (ProvedCommit.Place place : client.verified().write(batch).entries()) {
                times.put(place.key(), place.time());
            }
            return new Payment(name, sent, Outcome.ACKNOWLEDGED, times, "");
        } catch (BlockDbClientException e) {
            Outcome outcome = e instanceof OutcomeUnknownException ? Outcome.UNKNOWN : Outcome.REFUSED;
            return new Payment(name, sent, outcome, Map.of(), e.toString());
        }
    }

    private static Map<String, Object> value(Key key) {
        return Map.of("for", key.text());
    }

    /** Waits until a payment that begins after this call is acknowledged. */
    void awaitPayment() {
        awaitNext(payment -> payment.outcome == Outcome.ACKNOWLEDGED);
    }

    /** Waits until such a payment fails with a message that has a pattern, and returns the message. */
    Printout awaitFailure(String pattern) {
        return new Printout(awaitNext(payment -> new Printout(payment.failure).says(pattern)).failure);
    }

    private Payment awaitNext(Predicate<Payment> expected) {
        Instant now = Instant.now();
        return await(
                () -> {
                    if (work.isDone()) {
                        work.get();
                    }
                    return payments.isEmpty() ? null : payments.get(payments.size() - 1);
                },
                last -> last != null && last.sent.isAfter(now) && expected.test(last));
    }

    boolean hasAcknowledgedSince(Instant time) {
        return payments.stream()
                .anyMatch(payment -> payment.outcome == Outcome.ACKNOWLEDGED && payment.sent.isAfter(time));
    }

    /** Stops, checks each outcome against the database, and gives the model what is there. Returns how often each occurred. */
    Map<Outcome, Integer> close() throws Exception {
        closing.countDown();
        work.get();
        Files.write(
                books.database().folder.resolve(prefix.replace("/", ".log")),
                payments.stream().map(Payment::toString).toList());
        Map<Outcome, Integer> counts = new TreeMap<>();
        try (BlockDbClient client = books.database().client("root").build()) {
            Set<Key> stored = new HashSet<>();
            client.keys(Scan.of(Application.PAYMENTS).prefix(prefix)).forEach(stored::add);
            for (Payment payment : payments) {
                List<Key> found =
                        payment.keys().stream().filter(stored::contains).toList();
                check(payment, found, books.losses());
                for (Key key : found) {
                    // Only the database knows whether and when a write with an unknown outcome has happened.
                    Instant time = payment.outcome == Outcome.UNKNOWN
                            ? client.get(key).orElseThrow().time()
                            : payment.times.get(key);
                    books.model().put(key, value(key), "shop", time);
                }
                counts.merge(payment.outcome, 1, Integer::sum);
            }
        }
        assertWrongOutcomesAreNoticed();
        return counts;
    }

    private static void check(Payment payment, List<Key> found, Losses losses) {
        if (payment.outcome == Outcome.REFUSED) {
            assertEquals(List.of(), found, payment::toString);
        }
        if (found.size() == 1) {
            assertTrue(losses.listsAsTorn(found.get(0)), () -> "only " + found + " is left of " + payment);
        }
        payment.times.forEach((key, time) -> {
            if (!found.contains(key)) {
                losses.addEntry(key, time);
            }
        });
    }

    /** Shows that {@link #check} can fail: with a refused write that is there, half a write, and a lost one. */
    private static void assertWrongOutcomesAreNoticed() {
        List<Key> keys = keysOf("trial");
        Instant now = Instant.now();
        Losses none = new Losses();
        Map.of(
                        new Payment("trial", now, Outcome.REFUSED, Map.of(), ""), keys,
                        new Payment("trial", now, Outcome.UNKNOWN, Map.of(), ""), keys.subList(0, 1),
                        new Payment("trial", now, Outcome.ACKNOWLEDGED, Map.of(keys.get(0), now), ""), List.<Key>of())
                .forEach((payment, found) -> assertThrows(AssertionError.class, () -> check(payment, found, none)));
    }
}
