package io.blockdb.server;

import io.blockdb.base.Spelling;
import io.blockdb.io.UserPath;
import io.blockdb.server.config.SettingFlag;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The parsed command-line arguments of {@code blockdb-server}. The options for settings are generated from the list of
 * settings, so that each setting is defined in only one place.
 *
 * @param task what the command should do
 * @param settings the values given as options, keyed by the setting's full name
 * @param file the settings file given with {@code --config}; null if there is none
 * @param stopsAtEof whether the server stops when standard input is closed
 */
record ServerArguments(
        Task task, Map<String, String> settings, @Nullable Path file, boolean stopsAtEof) {
    /** The actions that {@code blockdb-server} can perform. */
    enum Task {
        SERVE,
        HELP,
        VERSION,
        PRINT_DEFAULT_CONFIG,
        PRINT_CONFIG,
        CHECK_CONFIG
    }

    /** Thrown for invalid command-line arguments. The message names the argument, and may suggest what was meant. */
    static final class UsageException extends Exception {
        private static final long serialVersionUID = 1;

        UsageException(String message) {
            super(message);
        }
    }

    private static final Map<String, Task> TASKS = new LinkedHashMap<>();

    static {
        TASKS.put("--print-default-config", Task.PRINT_DEFAULT_CONFIG);
        TASKS.put("--print-config", Task.PRINT_CONFIG);
        TASKS.put("--check-config", Task.CHECK_CONFIG);
        TASKS.put("--version", Task.VERSION);
        TASKS.put("--help", Task.HELP);
    }

    /**
     * Parses the command-line arguments.
     *
     * @throws UsageException if they are invalid
     */
    static ServerArguments parse(String... words) throws UsageException {
        CommandLine line = new CommandLine(spec());
        ParseResult parsed;
        try {
            parsed = line.parseArgs(words);
        } catch (UnmatchedArgumentException e) {
            throw new UsageException(unmatched(line, e.getUnmatched().get(0)));
        } catch (ParameterException e) {
            String message = String.valueOf(e.getMessage());
            throw new UsageException(
                    Character.toLowerCase(message.charAt(0)) + message.substring(1) + "; see 'blockdb-server --help'");
        }
        Task task = Task.SERVE;
        for (Map.Entry<String, Task> candidate : TASKS.entrySet()) {
            task = parsed.hasMatchedOption(candidate.getKey()) ? candidate.getValue() : task;
        }
        Map<String, String> settings = new LinkedHashMap<>();
        for (SettingFlag flag : SettingFlag.all()) {
            if (parsed.hasMatchedOption(flag.names().get(0))) {
                settings.put(
                        flag.setting(),
                        flag.label().isEmpty()
                                ? flag.value()
                                : parsed.matchedOptionValue(flag.names().get(0), ""));
            }
        }
        return new ServerArguments(
                task, settings, parsed.matchedOptionValue("--config", null), parsed.hasMatchedOption("--stop-at-eof"));
    }

    private static String unmatched(CommandLine line, String word) {
        if (!word.startsWith("-")) {
            return "unexpected argument '" + word + "'; see 'blockdb-server --help'";
        }
        List<String> known = new ArrayList<>();
        line.getCommandSpec().options().forEach(option -> known.addAll(List.of(option.names())));
        String nearest = Spelling.nearest(word.replaceFirst("=.*", ""), known);
        return "unknown option '" + word + "'" + (nearest == null ? "" : " (did you mean '" + nearest + "'?)")
                + "; see 'blockdb-server --help'";
    }

    /** Returns the text that {@code --help} prints. */
    static String help() {
        return new CommandLine(spec()).getUsageMessage(Ansi.OFF);
    }

    /** Builds the picocli specification of the command and its options. */
    static CommandSpec spec() {
        CommandSpec spec = CommandSpec.create().name("blockdb-server");
        spec.usageMessage()
                .synopsisHeading("Usage: ")
                .customSynopsis("blockdb-server [OPTION...]")
                .header("Serves a BlockDB database over HTTP.%n")
                .optionListHeading("%nOptions:%n")
                .sortOptions(false)
                .width(80)
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(ServerExitCode.descriptions())
                .footer(
                        "",
                        "Command-line flags override environment variables, which override the",
                        "configuration file, which overrides the defaults. --print-default-config",
                        "lists all settings.",
                        "",
                        "SIGTERM starts a graceful shutdown; a second SIGTERM exits immediately.",
                        "SIGHUP reloads the log level and the certificates, unless it was already",
                        "ignored when the server was started, as with nohup.",
                        "Changes to tokens and grants take effect with the next request.",
                        "",
                        "Examples:",
                        "  blockdb-server --data-dir /var/lib/blockdb",
                        "  blockdb-server --cluster-id node1 --host host1 \\",
                        "      --peers node2:host2:8080,node3:host3:8080",
                        "  blockdb-server --config /etc/blockdb/blockdb.toml --check-config",
                        "  BLOCKDB_LIMITS_BODY_SIZE=1MB blockdb-server --port 0");
        for (SettingFlag flag : SettingFlag.all()) {
            OptionSpec.Builder option = OptionSpec.builder(flag.names().toArray(new String[0]))
                    .preprocessor(new AttachedValuePreprocessor())
                    .description(flag.purpose().replace("%", "%%"));
            spec.addOption(
                    flag.label().isEmpty()
                            ? option.arity("0").type(boolean.class).build()
                            : option.arity("1")
                                    .type(String.class)
                                    .paramLabel(flag.label())
                                    .build());
        }
        spec.addOption(OptionSpec.builder("--config")
                .arity("1")
                .type(Path.class)
                .converters(ServerArguments::path)
                .paramLabel("FILE")
                .description("Configuration file. Default: $BLOCKDB_CONFIG, or else ./blockdb.toml if it exists.")
                .build());
        addSwitch(
                spec,
                "Shuts down when standard input is closed, for example when the parent process exits.",
                "--stop-at-eof");
        addSwitch(spec, "Prints a commented configuration file with all defaults.", "--print-default-config");
        addSwitch(spec, "Prints the effective settings and the source of each value.", "--print-config");
        addSwitch(spec, "Validates the configuration without starting the server.", "--check-config");
        addSwitch(spec, "Prints the version.", "-V", "--version");
        addSwitch(spec, "Prints this help.", "-h", "--help");
        return spec;
    }

    private static Path path(String text) {
        try {
            return UserPath.of(text);
        } catch (InvalidPathException e) {
            throw new TypeConversionException("'" + text + "': " + e.getReason());
        }
    }

    private static void addSwitch(CommandSpec spec, String description, String... names) {
        spec.addOption(OptionSpec.builder(names)
                .preprocessor(new AttachedValuePreprocessor())
                .arity("0")
                .type(boolean.class)
                .description(description)
                .build());
    }
}
