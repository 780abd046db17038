package io.blockdb.server.config;

import com.sun.management.UnixOperatingSystemMXBean;
import io.blockdb.db.Options;
import io.blockdb.settings.DatabaseSettings;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;

/**
 * Divides the process's file descriptors between connections and the database, so that connections never take those
 * that the database needs to open its files.
 *
 * @param limit the process's limit ({@code ulimit -n})
 * @param database how many files the database may keep open for reading
 * @param connections how many connections may be open
 * @param redisConnections how many connections of Redis clients may be open in addition
 */
public record FileDescriptorBudget(long limit, int database, int connections, int redisConnections) {
    /** For the JVM's libraries, the log, the listener, and the files that the database writes. */
    private static final int RESERVED = 160;

    private static final int FILES_MIN = 16;
    private static final int CONNECTIONS_MIN = 8;

    /** The division for these settings in this process. */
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
        // If there are too few, each side gets half, or more if the other needs less.
        long wanted = connectionsWanted(config);
        long left = Math.max(shared / 2, shared - wanted);
        long files = Math.max(FILES_MIN, Math.min(filesWanted(config), left));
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

    /** The engine's options for these settings, with no more open files than there are descriptors for. */
    public Options options(ServerConfig config) {
        Options options = config.options();
        long wanted = filesWanted(config);
        if (wanted <= database) {
            return options;
        }
        int segments = (int) Math.max(2, (long) options.openSegmentsMax() * database / wanted);
        return options.withOpenSegmentsMax(segments).withOpenSstablesMax(database - segments);
    }

    /** What to do if there are too few file descriptors for these settings; null: there are enough. */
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
