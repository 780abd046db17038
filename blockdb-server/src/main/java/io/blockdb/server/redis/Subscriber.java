package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One Redis client's pub/sub subscriptions, and its queue of undelivered messages. Publishers never wait for a
 * subscriber: one that reads too slowly, or whose patterns are too expensive, is disconnected.
 *
 * <p>Threading: publishers call {@link #matching} and {@link #receive} from any thread. Only the connection's
 * {@link RedisSession} changes the subscriptions and delivers messages.
 */
final class Subscriber {
    private static final int SUBSCRIPTIONS_MAX = 10_000;
    private static final int SUBSCRIPTION_OVERHEAD = 400;

    /** The bytes of undelivered messages above which the client is disconnected. */
    private static final int MESSAGE_BYTES_MAX = 8 << 20;

    private static final int MESSAGE_OVERHEAD = 64;

    /**
     * The most steps that matching one channel against all of the client's patterns may take, which is some tens of
     * milliseconds.
     */
    private static final long STEPS_MAX = 16 << 20;

    private final PubSubChannels registry;
    private final RedisConnection connection;
    private final MemoryBudget.Account subscriptionMemory;
    private final MemoryBudget.Account messageMemory;
    private final Set<String> channels = new LinkedHashSet<>(0);
    private final Map<String, Glob> patterns = new ConcurrentHashMap<>(0);

    @GuardedBy("this")
    private List<Message> messages = new ArrayList<>(0);

    /**
     * Whether this subscriber accepts messages. The flag is needed because a concurrent publisher may still hold a
     * reference to the subscriber after {@link #clear}.
     */
    private volatile boolean listening;

    /**
     * A published message that awaits delivery.
     *
     * @param pattern the pattern that matched, or null if the client subscribed to the channel by name
     */
    @SuppressWarnings("ArrayRecordComponent") // The array is never modified or compared.
    record Message(@Nullable String pattern, String channel, byte[] text) {
        long size() {
            return MESSAGE_OVERHEAD + (pattern == null ? 0L : pattern.length()) + channel.length() + text.length;
        }
    }

    Subscriber(RedisServices services, RedisConnection connection) {
        this.registry = services.channels();
        this.connection = connection;
        this.subscriptionMemory = services.memory().forState();
        this.messageMemory = services.memory().forRequest();
    }

    Set<String> channels() {
        return channels;
    }

    Set<String> patterns() {
        return patterns.keySet();
    }

    int count() {
        return channels.size() + patterns.size();
    }

    /**
     * Subscribes to channels or patterns, and calls {@code confirm} after each. If a limit would be exceeded, it
     * subscribes to none.
     */
    void subscribe(List<byte[]> names, boolean asPatterns, Consumer<byte[]> confirm) {
        Map<String, @Nullable Glob> added = new HashMap<>();
        try {
            for (byte[] bytes : names) {
                String name = new String(bytes, ISO_8859_1);
                if (!(asPatterns ? patterns() : channels).contains(name) && !added.containsKey(name)) {
                    if (count() + added.size() == SUBSCRIPTIONS_MAX) {
                        throw new CommandException("ERR a client has at most " + SUBSCRIPTIONS_MAX + " subscriptions");
                    }
                    Glob pattern = asPatterns ? new Glob(bytes) : null;
                    subscriptionMemory.take(size(name, pattern), "more subscriptions");
                    added.put(name, pattern);
                }
            }
            listening = true;
            for (byte[] bytes : names) {
                String name = new String(bytes, ISO_8859_1);
                Glob pattern = added.remove(name);
                if (pattern != null) {
                    patterns.put(name, pattern);
                    registry.patternsChanged(this, 1);
                } else if (!asPatterns && channels.add(name)) {
                    registry.add(name, this);
                }
                confirm.accept(bytes);
            }
        } finally {
            added.forEach((name, pattern) -> subscriptionMemory.give(size(name, pattern)));
        }
    }

    private static long size(String name, @Nullable Glob pattern) {
        return SUBSCRIPTION_OVERHEAD + name.length() + (pattern == null ? 0L : pattern.memory());
    }

    void unsubscribe(String name, boolean asPattern) {
        Glob pattern = asPattern ? patterns.remove(name) : null;
        if (pattern != null) {
            registry.patternsChanged(this, -1);
            subscriptionMemory.give(size(name, pattern));
        } else if (!asPattern && channels.remove(name)) {
            registry.remove(name, this);
            subscriptionMemory.give(size(name, null));
        }
    }

    /** Ends all subscriptions, and discards the undelivered messages. */
    void clear() {
        List.copyOf(channels).forEach(name -> unsubscribe(name, false));
        List.copyOf(patterns()).forEach(name -> unsubscribe(name, true));
        listening = false;
        List<Message> unused = drainMessages();
    }

    /**
     * Returns the client's patterns that match the channel. If matching takes too many steps, it disconnects the client
     * and returns none.
     */
    List<String> matching(byte[] channel) {
        long[] steps = {0};
        IntConsumer limit = more -> {
            steps[0] += more;
            if (steps[0] > STEPS_MAX || !listening) {
                throw new CommandException("its patterns take too long to match");
            }
        };
        try {
            return patterns.entrySet().stream()
                    .filter(pattern -> pattern.getValue().matches(channel, limit))
                    .map(Map.Entry::getKey)
                    .toList();
        } catch (CommandException e) {
            drop(String.valueOf(e.getMessage()));
            return List.of();
        }
    }

    /**
     * Queues a message for delivery, without blocking. Disconnects the client if its queue is full or the memory budget
     * is exhausted.
     */
    void receive(Message message) {
        String dropReason = null;
        boolean first = false;
        synchronized (this) {
            if (messageMemory.held() > MESSAGE_BYTES_MAX) {
                dropReason = "it does not read its messages fast enough";
            } else if (listening && messageMemory.tryTake(message.size())) {
                first = messages.isEmpty();
                messages.add(message);
            } else {
                dropReason = "the server has no memory left for its messages";
            }
        }
        if (dropReason != null) {
            drop(dropReason);
        } else if (first) {
            connection.sendSoon();
        }
    }

    private void drop(String reason) {
        if (listening) {
            listening = false;
            connection.drop(reason);
        }
    }

    boolean hasMessages() {
        return messageMemory.held() > 0;
    }

    private synchronized List<Message> drainMessages() {
        List<Message> taken = messages;
        messages = new ArrayList<>(0);
        messageMemory.close();
        return taken;
    }

    /**
     * Appends the queued messages to the reply buffer, except those whose subscription has since ended.
     *
     * @param permissionCheck throws if the client may no longer receive messages
     */
    void deliver(RedisReply reply, Task<?> permissionCheck) throws IOException {
        List<Message> arrived = drainMessages();
        Object unused = permissionCheck.run();
        for (Message message : arrived) {
            String pattern = message.pattern();
            if (pattern == null && channels.contains(message.channel())) {
                reply.push(3).bulk("message");
            } else if (pattern != null && patterns.containsKey(pattern)) {
                reply.push(4).bulk("pmessage").bulk(pattern.getBytes(ISO_8859_1));
            } else {
                continue;
            }
            reply.bulk(message.channel().getBytes(ISO_8859_1)).bulk(message.text());
        }
    }
}
