package io.blockdb.cli.frame;

import io.blockdb.cli.output.PathText;
import io.blockdb.cli.output.Streams;
import io.blockdb.cli.remote.ClientCredentials;
import io.blockdb.cli.remote.RemoteDatabase;
import io.blockdb.cli.remote.SocketTransport;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/**
 * The settings of the connection to a server. A command has these options only if its arguments or variables name a
 * server, because creating them takes time.
 */
public final class ServerSettings {
    /** The variable that replaces {@code --url}. */
    public static final String URL_VARIABLE = "BLOCKDB_URL";

    private static final String TOKEN_VARIABLE = "BLOCKDB_TOKEN";
    private static final int TIMEOUT_MAX_SECONDS = 86_400;
    /** The options. */
    public static final List<String> NAMES =
            List.of("--url", "--token-file", "--tls-ca", "--tls-cert", "--tls-key", "--timeout");

    @Option(
            names = "--url",
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            description =
                    "Use the database of this server instead of a directory; default: $BLOCKDB_URL. For a cluster,"
                            + " several addresses separated by commas.")
    private @Nullable String url;

    @Option(names = "--token-file", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String tokenFile;

    @Option(names = "--tls-ca", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String authority;

    @Option(names = "--tls-cert", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String certificate;

    @Option(names = "--tls-key", paramLabel = "FILE", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String key;

    @Option(names = "--timeout", paramLabel = "SECONDS", scope = ScopeType.INHERIT, hidden = true)
    private @Nullable String timeout;

    /** The lines about these settings in the help of the whole program. */
    public static String[] help() {
        return new String[] {
            "  --token-file FILE      file with the token that identifies you; default: $BLOCKDB_TOKEN itself",
            "  --tls-ca FILE          trust only certificates of this authority (PEM); default: Java's",
            "  --tls-cert FILE        the client's certificate (PEM)",
            "  --tls-key FILE         the private key of that certificate (PEM)",
            "  --timeout SECONDS      how long to wait for an answer (default 30; slow commands, such as",
            "                         verify and backup, wait without a limit by default)",
            "",
            "Each can also be set by an environment variable, such as BLOCKDB_TLS_CA."
        };
    }

    /** Whether the arguments or variables of a command concern a server, or ask for help. */
    public static boolean appliesTo(CliSession session, Set<String> arguments) {
        boolean help = arguments.contains("--help") || arguments.contains("-h");
        if (help || !session.streams().variable(URL_VARIABLE).isEmpty()) {
            return true;
        }
        for (String argument : arguments) {
            for (String name : NAMES) {
                if (argument.startsWith(name)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** {@code --url}, or null if it is not given. */
    @Nullable
    public String url() {
        return url;
    }

    /** Whether the command line sets any. */
    public boolean given() {
        return url != null
                || tokenFile != null
                || authority != null
                || certificate != null
                || key != null
                || timeout != null;
    }

    /**
     * Returns the database on a server. Nothing is sent yet.
     *
     * @throws UsageException if a setting is invalid
     * @throws IOException if a file that a setting names cannot be read
     */
    public RemoteDatabase connect(String address, CliSession session) throws IOException {
        Streams streams = session.streams();
        Path tokens = path(streams, "token-file", tokenFile);
        return connect(address, session, ClientCredentials.token(tokens, streams.variable(TOKEN_VARIABLE)));
    }

    /** The same with another token than the user's. */
    public RemoteDatabase connect(String address, CliSession session, @Nullable String token) throws IOException {
        Streams streams = session.streams();
        String seconds = Setting.of(streams, "timeout", timeout, "").value();
        int millis = seconds.isEmpty() ? 0 : milliseconds(seconds);
        List<URI> servers = SocketTransport.parse(address);
        SSLSocketFactory sockets = ClientCredentials.sockets(
                servers,
                path(streams, "tls-ca", authority),
                path(streams, "tls-cert", certificate),
                path(streams, "tls-key", key));
        ClientCredentials credentials = new ClientCredentials(token, sockets);
        return new RemoteDatabase(new SocketTransport(
                servers, credentials, millis, "blockdb-cli/" + Version.number(), session.cancellation()::pause));
    }

    private static @Nullable Path path(Streams streams, String name, @Nullable String option) {
        Setting setting = Setting.of(streams, name, option, "");
        if (setting.value().isEmpty() && option == null) {
            return null;
        }
        if (setting.value().isEmpty()) {
            throw new UsageException("--" + name + ": the name of a file is missing");
        }
        try {
            return PathText.of(setting.value());
        } catch (InvalidPathException e) {
            throw new UsageException(setting.origin() + ": " + e.getMessage());
        }
    }

    private static int milliseconds(String text) {
        try {
            double seconds = Double.parseDouble(text);
            if (seconds >= 0.001 && seconds <= TIMEOUT_MAX_SECONDS) {
                return (int) (seconds * 1000);
            }
        } catch (NumberFormatException e) {
            throw new UsageException("--timeout: '" + text + "' is not a number of seconds");
        }
        throw new UsageException("--timeout takes 0.001 to 86,400 seconds");
    }

    /** The settings, each with the origin of its value. For the token, only whether it is set. */
    public List<Setting> list(Streams streams) {
        boolean token = !streams.variable(TOKEN_VARIABLE).isEmpty();
        return List.of(
                Setting.of(streams, "url", url, "none"),
                Setting.of(streams, "token-file", tokenFile, "none"),
                token
                        ? new Setting("token", "set", "environment " + TOKEN_VARIABLE)
                        : new Setting("token", "none", "default"),
                Setting.of(streams, "tls-ca", authority, "Java's authorities"),
                Setting.of(streams, "tls-cert", certificate, "none"),
                Setting.of(streams, "tls-key", key, "none"),
                Setting.of(streams, "timeout", timeout, "30"));
    }
}
