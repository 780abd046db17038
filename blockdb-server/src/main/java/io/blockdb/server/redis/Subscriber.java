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
 * What one client has subscribed to, and the messages that wait for it. A client that would hold up publishers loses
 * its connection.
 *
 * <p>Threading: publishers call {@link #matching} and {@link #receive}. All else is as in {@link RedisSession}.
 */
final class Subscriber {
    private static final int SUBSCRIPTIONS_MAX = 10_000;
    private static final int SUBSCRIPTION_OVERHEAD = 400;

    /** Bytes of messages that may wait. */
    private static final int MESSAGES_MAX = 8 << 20;

    private static final int MESSAGE_OVERHEAD = 64;

    /** How many steps all its patterns may take for one message: some tens of milliseconds. */
    private static final long STEPS_MAX = 16 << 20;

    private final PubSubChannels all;
    private final RedisConnection connection;
    private final MemoryBudget.Account subscriptionMemory;
    private final MemoryBudget.Account messageMemory;
    private final Set<String> channels = new LinkedHashSet<>(0);
    private final Map<String, Glob> patterns = new ConcurrentHashMap<>(0);

    @GuardedBy("this")
    private List<Message> messages = new ArrayList<>(0);

    /** Whether it takes messages. A publisher may still know it after it has ended all subscriptions. */
    private volatile boolean listening;

    /** @param pattern null if the client has subscribed to the channel itself */
    @SuppressWarnings("ArrayRecordComponent") // Nobody changes or compares the text.
    record Message(@Nullable String pattern, String channel, byte[] text) {
        long size() {
            return MESSAGE_OVERHEAD + (pattern == null ? 0L : pattern.length()) + channel.length() + text.length;
        }
    }

    Subscriber(RedisServices services, RedisConnection connection) {
        this.all = services.channels();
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

    /** Subscribes to all the names or to none, and calls {@code confirm} after each. */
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
                    all.patternsChanged(this, 1);
                } else if (!asPatterns && channels.add(name)) {
                    all.add(name, this);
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
            all.patternsChanged(this, -1);
            subscriptionMemory.give(size(name, pattern));
        } else if (!asPattern && channels.remove(name)) {
            all.remove(name, this);
            subscriptionMemory.give(size(name, null));
        }
    }

    /** Ends all subscriptions, and drops the messages. */
    void clear() {
        List.copyOf(channels).forEach(name -> unsubscribe(name, false));
        List.copyOf(patterns()).forEach(name -> unsubscribe(name, true));
        listening = false;
        List<Message> unused = take();
    }

    /** The patterns that match a channel. */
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

    /** Takes a message. Does not block. */
    void receive(Message message) {
        String refusal = null;
        boolean first = false;
        synchronized (this) {
            if (messageMemory.held() > MESSAGES_MAX) {
                refusal = "it does not read its messages fast enough";
            } else if (listening && messageMemory.tryTake(message.size())) {
                first = messages.isEmpty();
                messages.add(message);
            } else {
                refusal = "the server has no memory left for its messages";
            }
        }
        if (refusal != null) {
            drop(refusal);
        } else if (first) {
            connection.sendSoon();
        }
    }

    private void drop(String why) {
        if (listening) {
            listening = false;
            connection.drop(why);
        }
    }

    boolean hasMessages() {
        return messageMemory.held() > 0;
    }

    private synchronized List<Message> take() {
        List<Message> taken = messages;
        messages = new ArrayList<>(0);
        messageMemory.close();
        return taken;
    }

    /**
     * Writes the messages that have arrived, except those whose subscription has ended meanwhile.
     *
     * @param allowed fails if the client may not get them
     */
    void deliver(RedisReply reply, Task<?> allowed) throws IOException {
        List<Message> arrived = take();
        Object unused = allowed.run();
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
