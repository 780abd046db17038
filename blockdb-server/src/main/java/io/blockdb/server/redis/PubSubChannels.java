package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.base.TableName;
import io.blockdb.service.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The registry of Redis pub/sub subscriptions, which delivers each published message to its channel's subscribers.
 * Messages are not stored. Channel names are decoded as ISO 8859-1, so each character is one byte.
 *
 * <p>Threading: thread-safe.
 */
final class PubSubChannels {
    /**
     * The table whose permissions govern pub/sub: write to publish, and read to subscribe. Channels are shared by all
     * numbered databases.
     */
    static final TableName TABLE = RedisTables.of(0);

    /** The number of pattern-matching steps that take about a millisecond. */
    private static final long QUICK_STEPS = 500_000;

    private final Map<String, Set<Subscriber>> channels = new ConcurrentHashMap<>();
    private final Set<Subscriber> withPatterns = ConcurrentHashMap.newKeySet();
    private final AtomicLong patterns = new AtomicLong();

    void add(String channel, Subscriber subscriber) {
        channels.compute(channel, (key, known) -> {
            Set<Subscriber> subscribers = known == null ? ConcurrentHashMap.newKeySet(1) : known;
            subscribers.add(subscriber);
            return subscribers;
        });
    }

    void remove(String channel, Subscriber subscriber) {
        channels.computeIfPresent(channel, (key, subscribers) -> {
            subscribers.remove(subscriber);
            return subscribers.isEmpty() ? null : subscribers;
        });
    }

    /** Updates the registry after a subscriber has added a pattern ({@code difference} is 1) or removed one (-1). */
    void patternsChanged(Subscriber subscriber, int difference) {
        patterns.addAndGet(difference);
        if (subscriber.patterns().isEmpty()) {
            withPatterns.remove(subscriber);
        } else {
            withPatterns.add(subscriber);
        }
    }

    /** Returns the names of the channels that have subscribers, as a live view. */
    Set<String> names() {
        return channels.keySet();
    }

    Set<Subscriber> subscribers(String channel) {
        return channels.getOrDefault(channel, Set.of());
    }

    /** Returns the number of distinct patterns among all subscribers. */
    long countPatterns() {
        return withPatterns.stream()
                .flatMap(subscriber -> subscriber.patterns().stream())
                .distinct()
                .count();
    }

    /**
     * Returns whether a publish is cheap enough to run on the selector thread: matching the channel against all
     * patterns takes at most {@link #QUICK_STEPS} steps in the worst case.
     */
    boolean isQuick(byte[] channel) {
        return patterns.get() <= QUICK_STEPS / ((channel.length + 2L) * (channel.length + 2L));
    }

    /**
     * Delivers a message to all matching subscriptions, and returns their number. If the deadline passes during
     * matching, it throws and delivers nothing.
     */
    int publish(byte[] channel, byte[] text, Deadline deadline) {
        List<Runnable> deliveries = new ArrayList<>();
        String name = new String(channel, ISO_8859_1);
        for (Subscriber subscriber : subscribers(name)) {
            deliveries.add(() -> subscriber.receive(new Subscriber.Message(null, name, text)));
        }
        for (Subscriber subscriber : withPatterns) {
            deadline.run();
            for (String pattern : subscriber.matching(channel)) {
                deliveries.add(() -> subscriber.receive(new Subscriber.Message(pattern, name, text)));
            }
        }
        deliveries.forEach(Runnable::run);
        return deliveries.size();
    }
}
