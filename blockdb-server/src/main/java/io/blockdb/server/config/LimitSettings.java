package io.blockdb.server.config;

import java.time.Duration;
import java.util.List;

/** The table {@code [limits]}: what a client can make the server store, read or wait for. */
final class LimitSettings {
    private static final String SECTION = "limits";
    private static final long KB = 1L << 10;
    private static final long MB = 1L << 20;
    private static final Duration SHORTEST = Duration.ofMillis(100);
    private static final Duration LONGEST = Duration.ofHours(1);

    static final Setting<Long> BODY_SIZE =
            size("body_size", KB, 64 * MB, "12MB", "Size of a request body. Base64 makes a value a third larger.");
    static final Setting<Long> HEADER_SIZE = size(
            "header_size",
            4 * KB,
            MB,
            "256KB",
            "Size of the request line and headers. In a path, a key can take three times its size.");
    static final Setting<Integer> KEY_SIZE =
            new Setting<>(SECTION, "key_size", SettingTypes.whole(1, 64_000), "64000", "Size of a key in bytes.");
    static final Setting<Long> VALUE_SIZE = size("value_size", 1, 4 * MB, "4MB", "Size of a value.");
    static final Setting<Integer> BATCH_OPERATIONS = new Setting<>(
            SECTION, "batch_operations", SettingTypes.whole(1, 10_000), "10000", "Operations in a batch.");
    static final Setting<Long> BATCH_SIZE =
            size("batch_size", KB, 8 * MB, "8MB", "Total size of the keys and values in a batch.");
    static final Setting<Integer> PAGE_ENTRIES = new Setting<>(
            SECTION, "page_entries", SettingTypes.whole(1, 10_000), "1000", "Entries on a page of a listing.");
    static final Setting<Long> PAGE_SIZE = size(
            "page_size",
            KB,
            64 * MB,
            "8MB",
            "Total size of the keys and values on a page. A page that reaches it ends early.");
    static final Setting<Integer> REQUESTS_IN_FLIGHT = new Setting<>(
            SECTION,
            "requests_in_flight",
            SettingTypes.whole(1, 100_000),
            "2000",
            "Requests processed at the same time. Others are refused with status 503 and Retry-After.");
    static final Setting<Integer> REQUESTS_PER_ADDRESS = new Setting<>(
            SECTION,
            "requests_per_address",
            SettingTypes.whole(1, 100_000),
            "1000",
            "Requests processed at the same time for one address (IPv6: one /64). Others are refused with status 429 and",
            "Retry-After.");
    static final Setting<Duration> HEADER_TIMEOUT =
            time("header_timeout", "15s", "Time for the request line and headers to arrive.");
    static final Setting<Duration> BODY_TIMEOUT = time("body_timeout", "30s", "Time for a request body to arrive.");
    static final Setting<Duration> IDLE_TIMEOUT =
            time("idle_timeout", "60s", "Time after which an idle connection is closed.");
    static final Setting<Integer> WATCHERS = new Setting<>(
            SECTION,
            "watchers",
            SettingTypes.whole(0, 1_000_000),
            "10000",
            "Live feeds open at the same time. They use at most nine tenths of server.max_connections, so that other",
            "requests are always served.");
    static final Setting<Integer> WATCHERS_PER_ADDRESS = new Setting<>(
            SECTION,
            "watchers_per_address",
            SettingTypes.whole(1, 1_000_000),
            "5000",
            "Live feeds for one address (IPv6: one /64). Behind a proxy, all clients have the proxy's address.");
    static final Setting<Long> WATCH_BACKLOG = size(
            "watch_backlog",
            KB,
            64 * MB,
            "256KB",
            "Size of the events buffered in memory for one feed. A slower client gets the rest from the ledger.");
    static final Setting<Duration> WATCH_HEARTBEAT =
            time("watch_heartbeat", "15s", "Time after which an idle feed sends a heartbeat.");

    static final List<Setting<?>> ALL = List.of(
            BODY_SIZE,
            HEADER_SIZE,
            KEY_SIZE,
            VALUE_SIZE,
            BATCH_OPERATIONS,
            BATCH_SIZE,
            PAGE_ENTRIES,
            PAGE_SIZE,
            REQUESTS_IN_FLIGHT,
            REQUESTS_PER_ADDRESS,
            HEADER_TIMEOUT,
            BODY_TIMEOUT,
            IDLE_TIMEOUT,
            WATCHERS,
            WATCHERS_PER_ADDRESS,
            WATCH_BACKLOG,
            WATCH_HEARTBEAT);

    private LimitSettings() {}

    private static Setting<Long> size(String name, long min, long max, String standard, String purpose) {
        return new Setting<>(SECTION, name, SettingTypes.size(min, max, false), standard, purpose);
    }

    private static Setting<Duration> time(String name, String standard, String purpose) {
        return new Setting<>(SECTION, name, SettingTypes.time(SHORTEST, LONGEST, null), standard, purpose);
    }

    static ServerConfig.Limits config(SettingValues values) {
        return new ServerConfig.Limits(
                values.get(BODY_SIZE).intValue(),
                values.get(HEADER_SIZE).intValue(),
                values.get(KEY_SIZE),
                values.get(VALUE_SIZE).intValue(),
                values.get(BATCH_OPERATIONS),
                values.get(BATCH_SIZE).intValue(),
                values.get(PAGE_ENTRIES),
                values.get(PAGE_SIZE).intValue(),
                values.get(REQUESTS_IN_FLIGHT),
                values.get(REQUESTS_PER_ADDRESS),
                values.get(HEADER_TIMEOUT),
                values.get(BODY_TIMEOUT),
                values.get(IDLE_TIMEOUT),
                values.get(WATCHERS),
                values.get(WATCHERS_PER_ADDRESS),
                values.get(WATCH_BACKLOG).intValue(),
                values.get(WATCH_HEARTBEAT));
    }
}
