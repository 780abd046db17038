package io.blockdb.cli.options;

import static io.blockdb.settings.SettingTypes.ANY_TEXT;
import static io.blockdb.settings.SettingTypes.PATH_OR_NONE;

import io.blockdb.cli.backend.remote.ClientCredentials;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.backend.remote.SocketTransport;
import io.blockdb.cli.output.Streams;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import io.blockdb.settings.SettingType;
import io.blockdb.text.UsageException;
import io.blockdb.text.Version;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The options for connecting to a server: its URL, the token, TLS files and the timeout. Creating picocli options takes
 * time, so they are added only if {@link #appliesTo} says that a command may need them.
 */
public final class ConnectionSettings {
    private static final SettingTable TABLE = new SettingTable("connection", "The connection to a server.");

    private static final Setting<Optional<Path>> TOKEN_FILE = TABLE.declare("token_file", PATH_OR_NONE, "")
            .flag("--token-file")
            .variable("BLOCKDB_TOKEN_FILE")
            .help("File containing your API token. Alternatively, set BLOCKDB_TOKEN to the token itself.");
    private static final Setting<String> TOKEN = TABLE.declare("token", ANY_TEXT, "")
            .variable("BLOCKDB_TOKEN")
            .secret()
            .help("The token that identifies you.");
    private static final Setting<Optional<Path>> TLS_CA = TABLE.declare("tls_ca", PATH_OR_NONE, "")
            .flag("--tls-ca")
            .variable("BLOCKDB_TLS_CA")
            .help("Trust only this certificate authority (PEM) instead of the Java trust store.");
    private static final Setting<Optional<Path>> TLS_CERT = TABLE.declare("tls_cert", PATH_OR_NONE, "")
            .flag("--tls-cert")
            .variable("BLOCKDB_TLS_CERT")
            .help("The client's certificate (PEM).");
    private static final Setting<Optional<Path>> TLS_KEY = TABLE.declare("tls_key", PATH_OR_NONE, "")
            .flag("--tls-key")
            .variable("BLOCKDB_TLS_KEY")
            .help("The private key of the client certificate (PEM).");
    private static final Setting<Integer> TIMEOUT_MILLIS = TABLE.declare("timeout", new TimeoutType(), "")
            .flag("--timeout")
            .variable("BLOCKDB_TIMEOUT")
            .help(
                    "Response timeout. The default is 30 seconds, except that long-running commands, such as",
                    "verify or backup, have no timeout.");

    /** The environment variable that provides the default for {@code --url}. */
    public static final String URL_VARIABLE = "BLOCKDB_URL";

    @Option(
            names = "--url",
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            description = "Connect to this server instead of opening a data directory; default: $BLOCKDB_URL. For a"
                    + " cluster, separate several URLs with commas.")
    private @Nullable String url;

    private final SettingOptions options;

    ConnectionSettings(Streams streams) {
        this.options = new SettingOptions(TABLE.settings(), streams);
    }

    /** Adds the connection options to the root command. */
    public void addTo(CommandSpec program) {
        program.addMixin("server", CommandSpec.forAnnotatedObject(this));
        options.addTo(program);
    }

    /** Returns the names of all connection options, such as {@code --url}. */
    static List<String> names() {
        List<String> names = new ArrayList<>(List.of("--url"));
        for (Setting<?> setting : TABLE.settings()) {
            names.addAll(setting.flags());
        }
        return names;
    }

    /** Returns the lines that describe the connection options in the top-level help. */
    List<String> help() {
        return options.help();
    }

    /**
     * Returns whether a command needs the connection options: its arguments contain one of them or request help, or
     * {@code BLOCKDB_URL} is set.
     */
    public static boolean appliesTo(CliSession session, Set<String> arguments) {
        boolean help = arguments.contains("--help") || arguments.contains("-h");
        if (help || !session.streams().variable(URL_VARIABLE).isEmpty()) {
            return true;
        }
        for (String name : names()) {
            for (String argument : arguments) {
                if (argument.startsWith(name)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the value of {@code --url}, or null if that option is not given. */
    @Nullable
    public String url() {
        return url;
    }

    /** Returns whether the command line has any connection option. */
    public boolean given() {
        return url != null || options.given();
    }

    /**
     * Creates a client for the servers at an address, with the user's token. Nothing is sent yet.
     *
     * @throws UsageException if a setting is invalid
     * @throws IOException if a file that a setting names cannot be read
     */
    public RemoteDatabase connect(String address, CliSession session) throws IOException {
        Path tokens = options.get(TOKEN_FILE).orElse(null);
        return connect(address, session, ClientCredentials.token(tokens, options.get(TOKEN)));
    }

    /**
     * Creates a client that authenticates with the given token instead of the user's, or with no token if it is null.
     * Nothing is sent yet.
     */
    public RemoteDatabase connect(String address, CliSession session, @Nullable String token) throws IOException {
        int millis = options.get(TIMEOUT_MILLIS);
        List<URI> servers = SocketTransport.parse(address);
        SSLSocketFactory sockets = ClientCredentials.sockets(
                servers,
                options.get(TLS_CA).orElse(null),
                options.get(TLS_CERT).orElse(null),
                options.get(TLS_KEY).orElse(null));
        ClientCredentials credentials = new ClientCredentials(token, sockets);
        return new RemoteDatabase(new SocketTransport(
                servers, credentials, millis, "blockdb-cli/" + Version.number(), session.cancellation()::pause));
    }

    /** Returns the connection settings, each with its effective value and that value's origin. */
    List<EffectiveSetting> list(Streams streams) {
        List<EffectiveSetting> list = new ArrayList<>();
        list.add(EffectiveSetting.of(streams, "url", List.of(URL_VARIABLE), url, ""));
        list.addAll(options.list());
        return list;
    }

    /**
     * Parses a timeout, given in possibly fractional seconds, into milliseconds. An empty string gives 0, which selects
     * the default timeouts.
     */
    private record TimeoutType() implements SettingType<Integer> {
        @Override
        public String expected() {
            return "a number of seconds from 0.001 to 86400";
        }

        @Override
        public Optional<Integer> parse(String text) {
            if (text.isEmpty()) {
                return Optional.of(0);
            }
            try {
                double seconds = Double.parseDouble(text);
                return seconds >= 0.001 && seconds <= 86_400 ? Optional.of((int) (seconds * 1000)) : Optional.empty();
            } catch (NumberFormatException e) {
                return Optional.empty();
            }
        }

        @Override
        public String label() {
            return "SECONDS";
        }
    }
}
