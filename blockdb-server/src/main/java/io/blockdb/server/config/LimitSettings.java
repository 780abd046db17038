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

/** The settings in the {@code [limits]} section: size limits, concurrency limits and timeouts for client requests. */
public final class LimitSettings {
    static final SettingTable TABLE =
            new SettingTable("limits", "Size limits, concurrency limits and timeouts for client requests.");

    private static final SettingType<Duration> TIMEOUT = time(Duration.ofMillis(100), Duration.ofHours(1));

    public static final Setting<Integer> BODY_SIZE = TABLE.declare("body_size", smallSize(KB, 64 * MB), "12MB")
            .help("Maximum request body size. Base64 makes a value a third larger.");
    public static final Setting<Integer> HEADER_SIZE = TABLE.declare("header_size", smallSize(4 * KB, MB), "256KB")
            .help("Maximum size of the request line and headers. Percent-encoding can triple a key's size.");
    public static final Setting<Integer> KEY_SIZE =
            TABLE.declare("key_size", whole(1, 64_000), "64000").help("Maximum key size in bytes.");
    public static final Setting<Integer> VALUE_SIZE =
            TABLE.declare("value_size", smallSize(1, 4 * MB), "4MB").help("Maximum value size.");
    public static final Setting<Integer> BATCH_OPERATIONS =
            TABLE.declare("batch_operations", whole(1, 10_000), "10000").help("Maximum operations per batch.");
    public static final Setting<Integer> BATCH_SIZE = TABLE.declare("batch_size", smallSize(KB, 8 * MB), "8MB")
            .help("Maximum total size of keys and values per batch.");
    public static final Setting<Integer> PAGE_ENTRIES =
            TABLE.declare("page_entries", whole(1, 10_000), "1000").help("Maximum entries per result page.");
    public static final Setting<Integer> PAGE_SIZE = TABLE.declare("page_size", smallSize(KB, 64 * MB), "8MB")
            .help("Total size of keys and values at which a result page ends early.");
    public static final Setting<Integer> REQUESTS_IN_FLIGHT = TABLE.declare(
                    "requests_in_flight", whole(1, 100_000), "2000")
            .help("Maximum concurrent requests. Additional requests are rejected with status 503 and Retry-After.");
    public static final Setting<Integer> REQUESTS_PER_ADDRESS = TABLE.declare(
                    "requests_per_address", whole(1, 100_000), "1000")
            .help(
                    "Maximum concurrent requests per client address (per /64 for IPv6). Additional requests are",
                    "rejected with status 429 and Retry-After.");
    public static final Setting<Duration> HEADER_TIMEOUT =
            TABLE.declare("header_timeout", TIMEOUT, "15s").help("Timeout for receiving the request line and headers.");
    public static final Setting<Duration> BODY_TIMEOUT =
            TABLE.declare("body_timeout", TIMEOUT, "30s").help("Timeout for receiving the request body.");
    public static final Setting<Duration> IDLE_TIMEOUT = TABLE.declare("idle_timeout", TIMEOUT, "75s")
            .help(
                    "Idle connection timeout. Must exceed the idle timeout of any proxy or load balancer, often 60",
                    "seconds.");
    public static final Setting<Integer> WATCHERS = TABLE.declare("watchers", whole(0, 1_000_000), "10000")
            .help(
                    "Maximum concurrent change streams (watches). Streams use at most 90% of",
                    "server.max_connections, leaving the rest for other requests.");
    public static final Setting<Integer> WATCHERS_PER_ADDRESS = TABLE.declare(
                    "watchers_per_address", whole(1, 1_000_000), "5000")
            .help(
                    "Maximum change streams per client address (per /64 for IPv6). Behind a proxy, set",
                    "server.trusted_proxies.");
    public static final Setting<Integer> WATCH_BACKLOG = TABLE.declare("watch_backlog", smallSize(KB, 64 * MB), "256KB")
            .help(
                    "In-memory event buffer per change stream. A client that falls further behind is served from",
                    "the ledger.");
    public static final Setting<Duration> WATCH_HEARTBEAT =
            TABLE.declare("watch_heartbeat", TIMEOUT, "15s").help("Heartbeat interval for idle change streams.");

    private LimitSettings() {}
}
