/**
 * The Redis protocol (RESP2 and RESP3), so that clients of Redis can use BlockDB unchanged.
 * {@link io.blockdb.server.redis.RedisServer} listens, {@code RedisConnection} reads and writes bytes,
 * {@code RedisSession} decides what a client may do, and the classes with "Commands" in their name hold the commands.
 * No thread waits for a client.
 */
@NullMarked
package io.blockdb.server.redis;

import org.jspecify.annotations.NullMarked;
