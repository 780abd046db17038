package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.KB;
import static io.blockdb.settings.SettingTypes.MB;
import static io.blockdb.settings.SettingTypes.smallSize;
import static io.blockdb.settings.SettingTypes.time;
import static io.blockdb.settings.SettingTypes.whole;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import io.blockdb.settings.SettingType;
import java.time.Duration;

/** The table {@code [limits]} of the settings. */
public final class LimitSettings {
    static final SettingTable TABLE =
            new SettingTable("limits", "Limits on what a client can make the server store, read or wait for.");

    private static final SettingType<Duration> TIMEOUT = time(Duration.ofMillis(100), Duration.ofHours(1));

    public static final Setting<Integer> BODY_SIZE = TABLE.declare("body_size", smallSize(KB, 64 * MB), "12MB")
            .help("Size of a request body. Base64 makes a value a third larger.");
    public static final Setting<Integer> HEADER_SIZE = TABLE.declare("header_size", smallSize(4 * KB, MB), "256KB")
            .help("Size of the request line and headers. In a path, a key can take three times its size.");
    public static final Setting<Integer> KEY_SIZE =
            TABLE.declare("key_size", whole(1, 64_000), "64000").help("Size of a key in bytes.");
    public static final Setting<Integer> VALUE_SIZE =
            TABLE.declare("value_size", smallSize(1, 4 * MB), "4MB").help("Size of a value.");
    public static final Setting<Integer> BATCH_OPERATIONS =
            TABLE.declare("batch_operations", whole(1, 10_000), "10000").help("Operations in a batch.");
    public static final Setting<Integer> BATCH_SIZE = TABLE.declare("batch_size", smallSize(KB, 8 * MB), "8MB")
            .help("Total size of the keys and values in a batch.");
    public static final Setting<Integer> PAGE_ENTRIES =
            TABLE.declare("page_entries", whole(1, 10_000), "1000").help("Entries on a page of a listing.");
    public static final Setting<Integer> PAGE_SIZE = TABLE.declare("page_size", smallSize(KB, 64 * MB), "8MB")
            .help("Total size of the keys and values on a page. A page that reaches it ends early.");
    public static final Setting<Integer> REQUESTS_IN_FLIGHT = TABLE.declare(
                    "requests_in_flight", whole(1, 100_000), "2000")
            .help("Requests processed at the same time. Others are refused with status 503 and Retry-After.");
    public static final Setting<Integer> REQUESTS_PER_ADDRESS = TABLE.declare(
                    "requests_per_address", whole(1, 100_000), "1000")
            .help(
                    "Requests processed at the same time for one address (IPv6: one /64). Others are refused with status 429 and",
                    "Retry-After.");
    public static final Setting<Duration> HEADER_TIMEOUT =
            TABLE.declare("header_timeout", TIMEOUT, "15s").help("Time for the request line and headers to arrive.");
    public static final Setting<Duration> BODY_TIMEOUT =
            TABLE.declare("body_timeout", TIMEOUT, "30s").help("Time for a request body to arrive.");
    public static final Setting<Duration> IDLE_TIMEOUT = TABLE.declare("idle_timeout", TIMEOUT, "75s")
            .help(
                    "Time after which an idle connection is closed. It must be longer than that of a proxy or load balancer,",
                    "which is often 60 seconds.");
    public static final Setting<Integer> WATCHERS = TABLE.declare("watchers", whole(0, 1_000_000), "10000")
            .help(
                    "Live feeds open at the same time. They use at most nine tenths of server.max_connections, so that other",
                    "requests are always served.");
    public static final Setting<Integer> WATCHERS_PER_ADDRESS = TABLE.declare(
                    "watchers_per_address", whole(1, 1_000_000), "5000")
            .help("Live feeds for one address (IPv6: one /64). Behind a proxy, set server.trusted_proxies.");
    public static final Setting<Integer> WATCH_BACKLOG = TABLE.declare("watch_backlog", smallSize(KB, 64 * MB), "256KB")
            .help("Size of the events buffered in memory for one feed. A slower client gets the rest from the ledger.");
    public static final Setting<Duration> WATCH_HEARTBEAT =
            TABLE.declare("watch_heartbeat", TIMEOUT, "15s").help("Time after which an idle feed sends a heartbeat.");

    private LimitSettings() {}
}
