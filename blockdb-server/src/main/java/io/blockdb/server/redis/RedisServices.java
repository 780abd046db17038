package io.blockdb.server.redis;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.service.Deadline;
import io.blockdb.service.MemoryBudget;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;

/**
 * The components that all Redis connections to one node share.
 *
 * @param node provides the node's status and clock. Data is accessed only through the guards from {@code gate}
 * @param gate authenticates clients, and creates their access guards
 * @param config the server's settings
 * @param tables the tables that store the numbered databases
 * @param channels the pub/sub subscriptions
 * @param memory the memory budget, which the clients of all protocols share
 * @param commands all commands, by lower-case name
 * @param workers runs commands that may block
 * @param scanners runs commands that may compute until their deadline, so that these cannot occupy all workers
 * @param received counts the commands received
 */
record RedisServices(
        Node node,
        CallerAuthenticator gate,
        ServerConfig config,
        RedisTables tables,
        PubSubChannels channels,
        MemoryBudget memory,
        Map<String, RedisCommand> commands,
        Executor workers,
        Executor scanners,
        LongAdder received) {
    /** Returns the deadline for a command that starts now, according to the request timeout. */
    Deadline deadline() {
        return new Deadline(config.get(ServerSettings.REQUEST_TIMEOUT));
    }
}
