package io.blockdb.server.config;

import com.sun.management.UnixOperatingSystemMXBean;
import io.blockdb.db.Options;
import io.blockdb.settings.DatabaseSettings;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;

/**
 * Divides the process's file descriptors between connections and the database, so that clients cannot use up those that
 * the database needs.
 *
 * @param limit the process's limit on open files ({@code ulimit -n})
 * @param database the maximum number of files that the database keeps open for reading
 * @param connections the maximum number of connections to the HTTP port
 * @param redisConnections the maximum number of connections to the Redis port
 */
public record FileDescriptorBudget(long limit, int database, int connections, int redisConnections) {
    /**
     * The descriptors set aside for the JVM's libraries, the log, the listening socket, and the files that the database
     * writes.
     */
    private static final int RESERVED = 160;

    private static final int FILES_MIN = 16;
    private static final int CONNECTIONS_MIN = 8;

    /** Computes the budget from the settings and this process's limit on open files. */
    public static FileDescriptorBudget of(ServerConfig config) {
        boolean limited = ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean;
        return of(
                config,
                limited
                        ? ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                                .getMaxFileDescriptorCount()
                        : Long.MAX_VALUE);
    }

    static FileDescriptorBudget of(ServerConfig config, long limit) {
        long shared = limit - RESERVED;
        // If descriptors are scarce, connections and the database each get half, or more if the other needs less.
        long wanted = connectionsWanted(config);
        long databaseShare = Math.max(shared / 2, shared - wanted);
        long files = Math.max(FILES_MIN, Math.min(filesWanted(config), databaseShare));
        long connections = Math.min(wanted, Math.max(CONNECTIONS_MIN, shared - files));
        long redis = connections * (wanted - config.get(ServerSettings.MAX_CONNECTIONS)) / wanted;
        return new FileDescriptorBudget(limit, (int) files, (int) (connections - redis), (int) redis);
    }

    private static long connectionsWanted(ServerConfig config) {
        return (long) config.get(ServerSettings.MAX_CONNECTIONS)
                + (config.speaksRedis() ? config.get(RedisSettings.MAX_CONNECTIONS) : 0);
    }

    private static long filesWanted(ServerConfig config) {
        return (long) config.get(DatabaseSettings.OPEN_SSTABLES_MAX) + config.get(DatabaseSettings.OPEN_SEGMENTS_MAX);
    }

    /** Returns the engine's options, with the limits on open segments and SSTables scaled down to fit this budget. */
    public Options options(ServerConfig config) {
        Options options = config.options();
        long wanted = filesWanted(config);
        if (wanted <= database) {
            return options;
        }
        int segments = (int) Math.max(2, (long) options.openSegmentsMax() * database / wanted);
        return options.withOpenSegmentsMax(segments).withOpenSstablesMax(database - segments);
    }

    /**
     * Returns a warning with advice if the settings need more file descriptors than the process has, otherwise null.
     */
    public @Nullable String warning(ServerConfig config) {
        long wanted = connectionsWanted(config);
        int open = connections + redisConnections;
        if (open >= wanted && database >= filesWanted(config)) {
            return null;
        }
        long needed = RESERVED + filesWanted(config) + wanted;
        String settings = config.speaksRedis()
                ? "server.max_connections and redis.max_connections together are "
                : "server.max_connections is ";
        return settings + wanted + ", but this process may open only " + limit
                + " files (ulimit -n),"
                + " and the database needs some of them. Only " + open
                + " connections can be open at the same time; others"
                + " wait. Raise the limit to " + needed + " ('ulimit -n " + needed + "', or LimitNOFILE=" + needed
                + " in a systemd unit), or set a smaller max_connections";
    }
}
