package io.blockdb.cli.options;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.OneShotDatabaseProvider;
import io.blockdb.cli.output.Colour;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.PathText;
import io.blockdb.cli.output.Streams;
import io.blockdb.db.Options;
import io.blockdb.io.UserPath;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Setting;
import io.blockdb.text.UsageException;
import io.blockdb.text.Version;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/**
 * The root of the command tree. It holds the global options, which may come before or after a command's name, and
 * selects the database from them. Without a subcommand it prints the help.
 */
@Command(
        name = "blockdb-cli",
        synopsisHeading = "Usage: ",
        customSynopsis = "blockdb-cli [-d DIR | --url URL] COMMAND [ARGUMENT...]",
        header = "An append-only, tamper-evident key-value database.%n",
        versionProvider = RootCommand.VersionText.class,
        optionListHeading = "%nOptions, before or after the command:%n",
        footer = {
            "",
            "Examples:",
            "  blockdb-cli put greeting \"hello world\"",
            "  blockdb-cli get greeting",
            "  blockdb-cli -d /var/lib/blockdb scan --prefix user/ --output jsonl",
            "  blockdb-cli --url http://127.0.0.1:8080 get greeting",
            "  blockdb-cli verify",
            "  blockdb-cli help put",
            "",
            "Results are written to standard output, and diagnostics to standard error. Keys and values are text",
            "unless you specify an encoding. Put -- before an argument that begins with -, as in: put -- -k -v",
            "",
            "BLOCKDB_OUTPUT sets the output format of all commands that support it. Options override environment",
            "variables. NO_COLOR or TERM=dumb disables colours, unless you specify --color always."
        })
public final class RootCommand implements Callable<Integer> {
    private static final Setting<Path> DATA_DIR = DatabaseSettings.DATA_DIR;
    private static final String DATA_DIR_VARIABLE = DATA_DIR.variables().get(0);

    private final CliSession session;

    @Spec
    private CommandSpec spec;

    private final OptionSpec directoryOption = SettingOptions.option(DATA_DIR)
            .type(Path.class)
            .converters(new PathText.DirectoryConverter())
            .preprocessor(new AttachedValueCheck.Directory())
            .description(
                    "The database directory; default: $" + DATA_DIR_VARIABLE + ", else " + DATA_DIR.standard() + ".")
            .build();

    @Option(
            names = "--color",
            paramLabel = "WHEN",
            scope = ScopeType.INHERIT,
            description = "auto (on a terminal), always or never; default: $BLOCKDB_COLOR, else auto.")
    private @Nullable Colour colour;

    @Option(names = "--debug", scope = ScopeType.INHERIT, description = "Show the stack trace of an error.")
    private boolean debug;

    private final SettingOptions settings;
    private final ConnectionSettings server;
    private @Nullable Path usedDirectory;

    public RootCommand(CliSession session) {
        List<Setting<?>> ofEngine = new ArrayList<>(DatabaseSettings.TABLE.settings());
        ofEngine.remove(DATA_DIR);
        this.session = session;
        this.settings = new SettingOptions(ofEngine, session.streams());
        this.server = new ConnectionSettings(session.streams());
    }

    /** Adds {@code --data-dir} and the storage engine's options to the root command. */
    public void addSettingsTo(CommandSpec program) {
        program.addOption(directoryOption);
        settings.addTo(program);
    }

    /** Returns the lines that describe the storage engine and connection options in the top-level help. */
    public List<String> settingsHelp() {
        List<String> lines = new ArrayList<>(List.of("", "Storage engine options (before or after the command):"));
        lines.addAll(settings.help());
        lines.addAll(List.of("", "Connection options (with --url):"));
        lines.addAll(server.help());
        return lines;
    }

    private @Nullable Path dataDirectory() {
        return directoryOption.getValue();
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getOut());
        return ExitCode.DONE;
    }

    public CliSession session() {
        return session;
    }

    public boolean debug() {
        return debug;
    }

    /** Returns the value of {@code --color}, or null if that option is not given. */
    @Nullable
    public Colour colour() {
        return colour;
    }

    /**
     * Returns the settings for connecting to a server. Their options are parsed only if
     * {@link ConnectionSettings#appliesTo} holds.
     */
    public ConnectionSettings serverSettings() {
        return server;
    }

    /**
     * Returns the server's address from {@code --url} or {@code BLOCKDB_URL}, or null if the command works on a
     * directory.
     *
     * @throws UsageException if both a server and a directory are named by options, or both by environment variables
     */
    @Nullable
    public String url() {
        String given = server.url();
        if (given != null && dataDirectory() != null) {
            throw new UsageException("--url and --data-dir name two databases: give one of them");
        }
        String variable = session.streams().variable(ConnectionSettings.URL_VARIABLE);
        if (given != null || dataDirectory() != null || variable.isEmpty()) {
            return given;
        }
        if (!session.streams().variable(DATA_DIR_VARIABLE).isEmpty()) {
            throw new UsageException(
                    "BLOCKDB_URL and BLOCKDB_DATA_DIR name two databases: unset one of them, or use --url or"
                            + " --data-dir");
        }
        return variable;
    }

    /** Returns whether the command's database is on a server. */
    public boolean remote() {
        DatabaseProvider shared = session.shared();
        return shared == null ? url() != null : shared.directory() == null;
    }

    /**
     * Checks that the command works on a directory, for actions that are not possible through a server.
     *
     * @param what the command or option that needs the directory, for the error message
     * @param instead advice on what to do with a server instead, for the error message
     * @throws UsageException if a server was named
     */
    public void requireDirectory(String what, String instead) {
        if (remote()) {
            throw new UsageException(what + " needs the database's own directory, not a server: " + instead);
        }
    }

    /**
     * Returns the data directory: from {@code --data-dir}, the session's open database, the environment or the default,
     * in that order.
     *
     * @throws UsageException if the name is empty or is not a valid path
     */
    public Path directory() {
        Path directory = dataDirectory();
        DatabaseProvider shared = session.shared();
        if (directory == null && shared != null) {
            directory = shared.directory();
        }
        if (directory == null) {
            try {
                directory = UserPath.of(
                        SettingOptions.find(session.streams(), DATA_DIR, null).value());
            } catch (InvalidPathException e) {
                throw new UsageException(DATA_DIR_VARIABLE + ": " + e.getMessage());
            }
        }
        if (directory.toString().isEmpty()) {
            throw new UsageException("--data-dir is empty");
        }
        usedDirectory = directory;
        return directory;
    }

    /** Returns the last result of {@link #directory}, or null if the command has not called that method. */
    @Nullable
    public Path usedDirectory() {
        return usedDirectory;
    }

    /** Returns all settings of the command line tool, each with its effective value and that value's origin. */
    public List<EffectiveSetting> list() {
        Streams streams = session.streams();
        List<EffectiveSetting> list = new ArrayList<>();
        boolean named = dataDirectory() != null || session.shared() != null;
        list.add(SettingOptions.find(streams, DATA_DIR, named ? directory().toString() : null));
        list.addAll(server.list(streams));
        list.add(EffectiveSetting.of(streams, "output", List.of("BLOCKDB_OUTPUT"), null, "by command"));
        list.add(EffectiveSetting.of(
                streams, "color", List.of("BLOCKDB_COLOR"), colour == null ? null : colour.toString(), "auto"));
        list.addAll(settings.list());
        return list;
    }

    /** Returns the storage engine's options, from the command line and the environment. */
    public Options options() {
        // Disable background erasure. No command may erase values as a side effect, least of all a command that is
        // about to place a legal hold on them.
        return DatabaseSettings.options(settings).withBackgroundErasure(false);
    }

    /**
     * Returns the provider of the command's database: the session's shared database, a server or a directory.
     *
     * @throws UsageException if the session has a database open, and the command has options for a directory, a server
     *     or the storage engine
     */
    DatabaseProvider database() throws IOException {
        DatabaseProvider shared = session.shared();
        if (shared == null) {
            String url = url();
            return url == null ? new OneShotDatabaseProvider(directory(), options(), session.messages()) : server(url);
        }
        if (dataDirectory() != null || settings.given() || server.given()) {
            throw new UsageException(
                    "the session has a database open: leave the session to use another directory or" + " setting");
        }
        return shared;
    }

    /**
     * Returns a provider for the server at an address. The return type is the interface rather than the implementation,
     * because picocli's reflection loads every class in a command's method signatures, which slows down startup.
     */
    public DatabaseProvider server(String url) throws IOException {
        if (settings.given()) {
            throw new UsageException(
                    "storage engine options cannot be used with --url: set them in the server's configuration");
        }
        return new RemoteDatabaseProvider(server.connect(url, session));
    }

    /** Supplies the lines that {@code --version} prints. */
    static final class VersionText implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"blockdb-cli " + Version.full(), "JVM " + Version.jvm()};
        }
    }
}
