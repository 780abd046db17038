package io.blockdb.server.config;

import static io.blockdb.settings.SettingTypes.TCP_PORT;
import static io.blockdb.settings.SettingTypes.TRUE_OR_FALSE;
import static io.blockdb.settings.SettingTypes.list;
import static io.blockdb.settings.SettingTypes.text;
import static io.blockdb.settings.SettingTypes.time;
import static io.blockdb.settings.SettingTypes.whole;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** The settings in the {@code [server]} section: the network listener and HTTP. */
public final class ServerSettings {
    static final SettingTable TABLE = new SettingTable("server", "Network and HTTP settings.");

    private static final Pattern HOST_NAME = Pattern.compile("[A-Za-z0-9._:%-]{1,255}");
    private static final Pattern ORIGIN =
            Pattern.compile("\\*|https?://[A-Za-z0-9._~-]+(:[0-9]{1,5})?|https?://\\[[0-9A-Fa-f:.]+\\](:[0-9]{1,5})?");

    public static final Setting<String> HOST = TABLE.declare(
                    "host",
                    text(
                            "a host name or an address",
                            host -> HOST_NAME.matcher(host).matches()),
                    "127.0.0.1")
            .flag("--host")
            .variable("BLOCKDB_HOST")
            .help("Host name or IP address to listen on. \"0.0.0.0\" listens on all interfaces.");
    public static final Setting<Integer> PORT = TABLE.declare("port", TCP_PORT, "8080")
            .flag("-p", "--port")
            .variable("BLOCKDB_SERVER_PORT", "BLOCKDB_PORT")
            .help("Port to listen on. 0 selects a free port, which is printed at startup.");
    public static final Setting<Boolean> REQUIRE_SECURITY = TABLE.declare("require_security", TRUE_OR_FALSE, "false")
            .shippedAs("true")
            .help(
                    "Makes startup fail if other machines can reach the server without TLS and authentication. If",
                    "false, the server only logs a warning.");
    public static final Setting<Integer> MAX_CONNECTIONS = TABLE.declare(
                    "max_connections", whole(1, 1_000_000), "10000")
            .flag("--max-connections")
            .help(
                    "Maximum number of open connections; additional connections wait. The server accepts fewer if",
                    "the file descriptor limit (ulimit -n) would leave too few for the database.");
    public static final Setting<Integer> THREADS_MAX = TABLE.declare("threads_max", whole(8, 10_000), "200")
            .help("Maximum number of threads that serve requests.");
    public static final Setting<Duration> REQUEST_TIMEOUT = TABLE.declare(
                    "request_timeout", time(Duration.ofMillis(1), Duration.ofDays(1), Duration.ofSeconds(1)), "30")
            .flag("--request-timeout")
            .help("Maximum time in seconds to respond to a received request.");
    public static final Setting<Boolean> ENABLE_CORS = TABLE.declare("enable_cors", TRUE_OR_FALSE, "true")
            .flag("--disable-cors")
            .help("Enables cross-origin (CORS) requests from web pages that send an API token.");
    public static final Setting<List<String>> CORS_ORIGINS = TABLE.declare(
                    "cors_origins",
                    list(
                            "a list of origins such as [\"https://app.example\"], or [\"*\"]",
                            origin -> ORIGIN.matcher(origin).matches() ? Optional.of(origin) : Optional.empty()),
                    "*")
            .help(
                    "Allowed CORS origins; [\"*\"] allows all. Pages from an explicitly listed origin, such as",
                    "\"https://app.example\", also act with their visitor's permissions: they can use the browser's",
                    "stored password or certificate, and need no login if authentication is disabled.");
    public static final Setting<List<String>> ALLOWED_HOSTS = TABLE.declare(
                    "allowed_hosts",
                    list(
                            "a list of host names such as [\"db.example\"]",
                            name -> HOST_NAME.matcher(name).matches()
                                    ? Optional.of(name.toLowerCase(Locale.ROOT))
                                    : Optional.empty()),
                    "")
            .help(
                    "Host header values accepted from unauthenticated clients, including names forwarded by a",
                    "proxy. To prevent DNS rebinding, a server on a loopback address rejects unlisted names that",
                    "contain a dot. On other addresses, [] accepts every name.");
    public static final Setting<List<AddressRange>> TRUSTED_PROXIES = TABLE.declare(
                    "trusted_proxies",
                    list(
                            "a list of IP addresses or networks such as [\"127.0.0.1\", \"10.0.0.0/24\"]",
                            AddressRange::parse),
                    "")
            .help(
                    "Addresses or networks of reverse proxies that append the client address to X-Forwarded-For,",
                    "such as \"10.0.0.0/24\". Lockouts, limits and logs then use that address. The header is ignored",
                    "from other senders.");
    public static final Setting<Boolean> ENABLE_COMPRESSION = TABLE.declare("enable_compression", TRUE_OR_FALSE, "true")
            .flag("--disable-compression")
            .help("Enables response compression for clients that accept it.");
    public static final Setting<Boolean> TABLE_ROUTES = TABLE.declare("table_routes", TRUE_OR_FALSE, "true")
            .help("Enables per-table URL paths, such as /customers/key/ada.");
    public static final Setting<Boolean> ENABLE_GRPC =
            TABLE.declare("enable_grpc", TRUE_OR_FALSE, "true").help("Enables the gRPC API on the HTTP port.");
    public static final Setting<Duration> SHUTDOWN_TIMEOUT = TABLE.declare(
                    "shutdown_timeout", time(Duration.ZERO, Duration.ofHours(1)), "30s")
            .help(
                    "Grace period for in-flight requests to finish during shutdown, and then for the final upload of",
                    "the continuous backup.");

    private ServerSettings() {}
}
