/**
 * The Redis protocol (RESP2 and RESP3), so that Redis clients can use BlockDB unchanged. Each numbered database is a
 * versioned table ({@code RedisTables}).
 *
 * <p>{@link io.blockdb.server.redis.RedisServer} accepts connections. Each {@code RedisConnection} parses its input
 * with a {@code RedisRequestReader}, and sends the replies that accumulate in a {@code RedisReply}. Its
 * {@code RedisSession} checks and dispatches each command. The commands are defined in classes such as
 * {@code StringCommands} and {@code KeyCommands}.
 *
 * <p>Data commands operate on a {@code Keyspace}. {@code RedisCommandRunner} runs reads on a snapshot, and writes in a
 * transaction that is retried after a conflict. Blind writes, such as a plain SET, take a faster path:
 * {@code PipelinedWrites} groups those of one client, and {@code RedisWriteBatcher} merges those of all clients on one
 * selector. {@code PubSubChannels} and {@code Subscriber} implement pub/sub.
 *
 * <p>Short commands run on Jetty's selector threads, and slow ones on a thread pool. No thread blocks on a client.
 */
@NullMarked
package io.blockdb.server.redis;

import org.jspecify.annotations.NullMarked;
