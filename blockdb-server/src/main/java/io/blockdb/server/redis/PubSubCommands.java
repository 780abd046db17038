package io.blockdb.server.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.server.security.Caller;
import io.blockdb.service.Consistency;
import io.blockdb.service.Deadline;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The Redis pub/sub commands, such as {@code PUBLISH} and {@code SUBSCRIBE}. */
final class PubSubCommands {
    private PubSubCommands() {}

    static List<RedisCommand> all() {
        return List.of(
                RedisCommand.control("publish", 3, PubSubCommands::publish, "Sends a message to a channel."),
                RedisCommand.control("subscribe", -2, subscribe(false), "Listens to channels."),
                RedisCommand.control(
                        "psubscribe", -2, subscribe(true), "Listens to all channels that match a pattern."),
                RedisCommand.control("unsubscribe", -1, unsubscribe(false), "Stops listening to channels."),
                RedisCommand.control("punsubscribe", -1, unsubscribe(true), "Stops listening to patterns of channels."),
                RedisCommand.slow(
                        "pubsub", -2, PubSubCommands::describe, "Tells about channels and their subscribers."));
    }

    private static void publish(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        session.client().store().check(PubSubChannels.TABLE, true);
        RedisServices services = session.services();
        reply.integer(services.channels().publish(request.at(1), request.at(2), services.deadline()));
    }

    private static RedisCommand.Control subscribe(boolean patterns) {
        return (session, request, reply) -> {
            session.client().store().check(PubSubChannels.TABLE, false);
            session.subscriber().subscribe(request.from(1), patterns, name -> confirm(session, request, reply, name));
        };
    }

    private static void confirm(RedisSession session, RedisRequest request, RedisReply reply, byte @Nullable [] name) {
        reply.push(3)
                .bulk(request.name())
                .value(name)
                .integer(session.subscriber().count());
    }

    private static RedisCommand.Control unsubscribe(boolean patterns) {
        return (session, request, reply) -> {
            Subscriber subscriber = session.subscriber();
            List<byte[]> names = request.size() > 1
                    ? request.from(1)
                    : (patterns ? subscriber.patterns() : subscriber.channels())
                            .stream().map(name -> name.getBytes(ISO_8859_1)).toList();
            for (byte[] name : names) {
                subscriber.unsubscribe(new String(name, ISO_8859_1), patterns);
                confirm(session, request, reply, name);
            }
            if (names.isEmpty()) {
                confirm(session, request, reply, null);
            }
        };
    }

    private static void describe(RedisSession session, RedisRequest request, RedisReply reply) throws IOException {
        Caller unused = Task.await(session.client().guard().confirm(Consistency.LINEARIZABLE, 0));
        session.client().store().check(PubSubChannels.TABLE, false);
        PubSubChannels channels = session.services().channels();
        if (request.is(1, "CHANNELS") && request.size() <= 3) {
            Glob pattern = new Glob(request.size() == 3 ? request.at(2) : new byte[] {'*'});
            Deadline deadline = session.services().deadline();
            int begin = reply.size();
            int count = 0;
            for (String name : channels.names()) {
                byte[] channel = name.getBytes(ISO_8859_1);
                if (pattern.matches(channel, steps -> deadline.run())) {
                    reply.bulk(channel);
                    count++;
                }
            }
            int found = count;
            reply.insert(begin, () -> reply.array(found));
        } else if (request.is(1, "NUMSUB")) {
            reply.array(2 * (request.size() - 2));
            for (int i = 2; i < request.size(); i++) {
                reply.bulk(request.at(i))
                        .integer(channels.subscribers(request.latin(i)).size());
            }
        } else if (request.is(1, "NUMPAT") && request.size() == 2) {
            reply.integer(channels.countPatterns());
        } else {
            throw ClientCommand.unknown(request);
        }
    }
}
