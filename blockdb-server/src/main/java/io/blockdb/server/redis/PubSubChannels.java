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
 * Passes messages on to the clients that have subscribed to their channel. Messages are not stored. Names of channels
 * have one character for each byte.
 *
 * <p>Threading: any thread.
 */
final class PubSubChannels {
    /** All databases have the same channels. The rights for this table are those for messages. */
    static final TableName TABLE = RedisTables.of(0);

    /** So many steps of matching take about a millisecond. */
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

    /** Called when a subscriber has one pattern more or less. */
    void patternsChanged(Subscriber subscriber, int difference) {
        patterns.addAndGet(difference);
        if (subscriber.patterns().isEmpty()) {
            withPatterns.remove(subscriber);
        } else {
            withPatterns.add(subscriber);
        }
    }

    /** The channels that have subscribers. */
    Set<String> names() {
        return channels.keySet();
    }

    Set<Subscriber> subscribers(String channel) {
        return channels.getOrDefault(channel, Set.of());
    }

    /** The number of different patterns. */
    long countPatterns() {
        return withPatterns.stream()
                .flatMap(subscriber -> subscriber.patterns().stream())
                .distinct()
                .count();
    }

    /** Whether a message to a channel is certain to be matched with all patterns at once. */
    boolean isQuick(byte[] channel) {
        return patterns.get() <= QUICK_STEPS / ((channel.length + 2L) * (channel.length + 2L));
    }

    /** Sends a message, and returns how many times it was sent. After the deadline, it is sent to nobody. */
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
