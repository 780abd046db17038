package io.blockdb.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** The tables {@code [server]} and {@code [tls]}: address, HTTP, certificates. */
final class ServerSettings {
    private static final String SECTION = "server";
    private static final String TLS = "tls";
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._:%-]{1,255}");
    private static final Pattern ORIGIN =
            Pattern.compile("\\*|https?://[A-Za-z0-9._~-]+(:[0-9]{1,5})?|https?://\\[[0-9A-Fa-f:.]+\\](:[0-9]{1,5})?");

    static final Setting<String> HOST_NAME = new Setting<>(
                    SECTION,
                    "host",
                    SettingTypes.text(
                            "a host name or an address",
                            host -> HOST.matcher(host).matches()),
                    "127.0.0.1",
                    "Host name or address to listen on. \"0.0.0.0\" listens on all addresses of this machine.")
            .flag("--host")
            .variable("BLOCKDB_HOST");
    static final Setting<Integer> PORT = new Setting<>(
                    SECTION,
                    "port",
                    SettingTypes.port(),
                    "8080",
                    "Port to listen on. 0 chooses a free port, which is logged when the server has started.")
            .flag("-p", "--port")
            .variable("BLOCKDB_SERVER_PORT", "BLOCKDB_PORT");
    static final Setting<Boolean> REQUIRE_SECURITY = new Setting<>(
                    SECTION,
                    "require_security",
                    SettingTypes.yesOrNo(),
                    "false",
                    "Whether the server refuses to start if other machines can reach it without TLS and authentication.",
                    "If false, it only logs a warning.")
            .shippedAs("true");
    static final Setting<Integer> MAX_CONNECTIONS = new Setting<>(
                    SECTION,
                    "max_connections",
                    SettingTypes.whole(1, 1_000_000),
                    "10000",
                    "Maximum number of open connections. Further ones wait until one closes. Each takes a file descriptor: if the",
                    "limit is low (ulimit -n), fewer are accepted, so that the database can open its files.")
            .flag("--max-connections");
    static final Setting<Integer> THREADS_MAX = new Setting<>(
            SECTION,
            "threads_max",
            SettingTypes.whole(8, 10_000),
            "200",
            "Maximum number of threads that serve requests.");
    static final Setting<Duration> REQUEST_TIMEOUT = new Setting<>(
                    SECTION,
                    "request_timeout",
                    SettingTypes.time(Duration.ofMillis(1), Duration.ofDays(1), Duration.ofSeconds(1)),
                    "30",
                    "Seconds that a response may take after the request has arrived.")
            .flag("--request-timeout");
    static final Setting<Boolean> ENABLE_CORS = new Setting<>(
                    SECTION,
                    "enable_cors",
                    SettingTypes.yesOrNo(),
                    "true",
                    "Whether web pages of other origins may call the server, using an API token.")
            .flag("--disable-cors");
    static final Setting<List<String>> CORS_ORIGINS = new Setting<>(
            SECTION,
            "cors_origins",
            SettingTypes.list(
                    "a list of origins such as [\"https://app.example\"], or [\"*\"]",
                    origin -> ORIGIN.matcher(origin).matches() ? Optional.of(origin) : Optional.empty(),
                    origin -> origin),
            "*",
            "Origins that may call the server. [\"*\"] allows all. Pages of an origin that is named here, such as",
            "\"https://app.example\", also act with the rights of the user who opens them: with the browser's password or",
            "certificate, or without any login if authentication is off.");
    static final Setting<List<String>> ALLOWED_HOSTS = new Setting<>(
            SECTION,
            "allowed_hosts",
            SettingTypes.list(
                    "a list of host names such as [\"db.example\"]",
                    name -> HOST.matcher(name).matches()
                            ? Optional.of(name.toLowerCase(Locale.ROOT))
                            : Optional.empty(),
                    name -> name),
            "",
            "Host names under which clients reach the server, as a proxy passes them on in the Host header. The list applies",
            "to callers who are not logged in. A server on a loopback address refuses them under any other name that",
            "contains a dot, because any web page can point a name of its own to that address. On other addresses, []",
            "accepts every name.");
    static final Setting<Boolean> ENABLE_COMPRESSION = new Setting<>(
                    SECTION,
                    "enable_compression",
                    SettingTypes.yesOrNo(),
                    "true",
                    "Whether responses are compressed for clients that accept it.")
            .flag("--disable-compression");
    static final Setting<Boolean> TABLE_ROUTES = new Setting<>(
            SECTION,
            "table_routes",
            SettingTypes.yesOrNo(),
            "true",
            "Whether tables are also paths of their own, such as /customers/key/ada.");
    static final Setting<Boolean> ENABLE_GRPC = new Setting<>(
            SECTION, "enable_grpc", SettingTypes.yesOrNo(), "true", "Whether the port also answers gRPC.");
    static final Setting<Duration> SHUTDOWN_TIMEOUT = new Setting<>(
            SECTION,
            "shutdown_timeout",
            SettingTypes.time(Duration.ZERO, Duration.ofHours(1), null),
            "30s",
            "Time for requests in progress to finish after the server is asked to stop.");

    static final Setting<Optional<Path>> CERTIFICATE = new Setting<>(
            TLS,
            "certificate",
            SettingTypes.fileOrNone(),
            "",
            "PEM file of the server's certificate, followed by the intermediate certificates. \"\" turns TLS off.");
    static final Setting<Optional<Path>> KEY = new Setting<>(
            TLS,
            "key",
            SettingTypes.fileOrNone(),
            "",
            "PEM file of the certificate's private key (PKCS #8; RSA, RSASSA-PSS, EC, Ed25519 or Ed448).");
    static final Setting<Optional<Path>> KEY_PASSWORD_FILE = new Setting<>(
            TLS,
            "key_password_file",
            SettingTypes.fileOrNone(),
            "",
            "File that contains the password of an encrypted key. BLOCKDB_TLS_KEY_PASSWORD can hold the password itself.");
    static final Setting<String> KEY_PASSWORD = new Setting<>(
                    TLS,
                    "key_password",
                    SettingTypes.text("a password", password -> true),
                    "",
                    "Password of an encrypted key.")
            .asSecret();
    static final Setting<Optional<Path>> CLIENT_CA = new Setting<>(
            TLS,
            "client_ca",
            SettingTypes.fileOrNone(),
            "",
            "PEM file of the certificate authorities that issue client certificates.");
    static final Setting<ClientAuth> CLIENT_AUTH = new Setting<>(
            TLS,
            "client_auth",
            SettingTypes.word(ClientAuth.class),
            "none",
            "Whether clients present a certificate of their own: \"none\", \"optional\" or \"required\".");

    static final List<Setting<?>> ALL = List.of(
            HOST_NAME,
            PORT,
            REQUIRE_SECURITY,
            MAX_CONNECTIONS,
            THREADS_MAX,
            REQUEST_TIMEOUT,
            ENABLE_CORS,
            CORS_ORIGINS,
            ALLOWED_HOSTS,
            ENABLE_COMPRESSION,
            TABLE_ROUTES,
            ENABLE_GRPC,
            SHUTDOWN_TIMEOUT,
            CERTIFICATE,
            KEY,
            KEY_PASSWORD_FILE,
            KEY_PASSWORD,
            CLIENT_CA,
            CLIENT_AUTH);

    private ServerSettings() {}

    static ServerConfig.Server config(SettingValues values) {
        return new ServerConfig.Server(
                values.get(HOST_NAME),
                values.get(PORT),
                values.get(REQUIRE_SECURITY),
                values.get(MAX_CONNECTIONS),
                values.get(THREADS_MAX),
                values.get(REQUEST_TIMEOUT),
                values.get(ENABLE_CORS),
                values.get(CORS_ORIGINS),
                values.get(ALLOWED_HOSTS),
                values.get(ENABLE_COMPRESSION),
                values.get(TABLE_ROUTES),
                values.get(ENABLE_GRPC),
                values.get(SHUTDOWN_TIMEOUT));
    }

    static ServerConfig.Tls tls(SettingValues values) {
        String password = values.get(KEY_PASSWORD);
        return new ServerConfig.Tls(
                values.get(CERTIFICATE).orElse(null),
                values.get(KEY).orElse(null),
                password.isEmpty() ? null : password,
                values.get(KEY_PASSWORD_FILE).orElse(null),
                values.get(CLIENT_CA).orElse(null),
                values.get(CLIENT_AUTH));
    }
}
