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
 * What all clients share.
 *
 * @param node says how the server is; the data is behind the gate
 * @param gate authenticates clients
 * @param config the settings
 * @param tables the tables of the numbered databases
 * @param channels passes on messages
 * @param memory what the clients of all protocols may take together
 * @param commands all commands by name
 * @param workers runs what waits
 * @param scanners runs what may compute until its deadline, so that it cannot take all workers
 * @param received counts commands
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
    /** The deadline of a command that begins now. */
    Deadline deadline() {
        return new Deadline(config.get(ServerSettings.REQUEST_TIMEOUT));
    }
}
