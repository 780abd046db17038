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

/** The table {@code [server]} of the settings. */
public final class ServerSettings {
    static final SettingTable TABLE = new SettingTable("server", "Address and HTTP.");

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
            .help("Host name or address to listen on. \"0.0.0.0\" listens on all addresses of this machine.");
    public static final Setting<Integer> PORT = TABLE.declare("port", TCP_PORT, "8080")
            .flag("-p", "--port")
            .variable("BLOCKDB_SERVER_PORT", "BLOCKDB_PORT")
            .help("Port to listen on. 0 chooses a free port, which is logged when the server has started.");
    public static final Setting<Boolean> REQUIRE_SECURITY = TABLE.declare("require_security", TRUE_OR_FALSE, "false")
            .shippedAs("true")
            .help(
                    "Whether the server refuses to start if other machines can reach it without TLS and authentication.",
                    "If false, it only logs a warning.");
    public static final Setting<Integer> MAX_CONNECTIONS = TABLE.declare(
                    "max_connections", whole(1, 1_000_000), "10000")
            .flag("--max-connections")
            .help(
                    "Maximum number of open connections. Further ones wait until one closes. Each takes a file descriptor: if the",
                    "limit is low (ulimit -n), fewer are accepted, so that the database can open its files.");
    public static final Setting<Integer> THREADS_MAX = TABLE.declare("threads_max", whole(8, 10_000), "200")
            .help("Maximum number of threads that serve requests.");
    public static final Setting<Duration> REQUEST_TIMEOUT = TABLE.declare(
                    "request_timeout", time(Duration.ofMillis(1), Duration.ofDays(1), Duration.ofSeconds(1)), "30")
            .flag("--request-timeout")
            .help("Seconds that a response may take after the request has arrived.");
    public static final Setting<Boolean> ENABLE_CORS = TABLE.declare("enable_cors", TRUE_OR_FALSE, "true")
            .flag("--disable-cors")
            .help("Whether web pages of other origins may call the server, using an API token.");
    public static final Setting<List<String>> CORS_ORIGINS = TABLE.declare(
                    "cors_origins",
                    list(
                            "a list of origins such as [\"https://app.example\"], or [\"*\"]",
                            origin -> ORIGIN.matcher(origin).matches() ? Optional.of(origin) : Optional.empty()),
                    "*")
            .help(
                    "Origins that may call the server. [\"*\"] allows all. Pages of an origin that is named here, such as",
                    "\"https://app.example\", also act with the rights of the user who opens them: with the browser's password or",
                    "certificate, or without any login if authentication is off.");
    public static final Setting<List<String>> ALLOWED_HOSTS = TABLE.declare(
                    "allowed_hosts",
                    list(
                            "a list of host names such as [\"db.example\"]",
                            name -> HOST_NAME.matcher(name).matches()
                                    ? Optional.of(name.toLowerCase(Locale.ROOT))
                                    : Optional.empty()),
                    "")
            .help(
                    "Host names under which clients reach the server, as a proxy passes them on in the Host header. The list applies",
                    "to callers who are not logged in. A server on a loopback address refuses them under any other name that",
                    "contains a dot, because any web page can point a name of its own to that address. On other addresses, []",
                    "accepts every name.");
    public static final Setting<List<AddressRange>> TRUSTED_PROXIES = TABLE.declare(
                    "trusted_proxies",
                    list(
                            "a list of IP addresses or networks such as [\"127.0.0.1\", \"10.0.0.0/24\"]",
                            AddressRange::parse),
                    "")
            .help(
                    "Addresses or networks of the proxies that append their caller to X-Forwarded-For, such as \"10.0.0.0/24\".",
                    "Lock-outs, limits and logs then use the client's address. The server ignores that header from anybody else.");
    public static final Setting<Boolean> ENABLE_COMPRESSION = TABLE.declare("enable_compression", TRUE_OR_FALSE, "true")
            .flag("--disable-compression")
            .help("Whether responses are compressed for clients that accept it.");
    public static final Setting<Boolean> TABLE_ROUTES = TABLE.declare("table_routes", TRUE_OR_FALSE, "true")
            .help("Whether tables are also paths of their own, such as /customers/key/ada.");
    public static final Setting<Boolean> ENABLE_GRPC =
            TABLE.declare("enable_grpc", TRUE_OR_FALSE, "true").help("Whether the port also answers gRPC.");
    public static final Setting<Duration> SHUTDOWN_TIMEOUT = TABLE.declare(
                    "shutdown_timeout", time(Duration.ZERO, Duration.ofHours(1)), "30s")
            .help("Time for requests in progress to finish after the server is asked to stop.");

    private ServerSettings() {}
}
