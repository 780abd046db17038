package io.blockdb.cli;

import io.blockdb.cli.audit.AuditCommand;
import io.blockdb.cli.auth.AuthCommand;
import io.blockdb.cli.backup.BackupCommand;
import io.blockdb.cli.backup.RestoreCommand;
import io.blockdb.cli.check.CheckCommand;
import io.blockdb.cli.check.CheckConsistencyCommand;
import io.blockdb.cli.check.CheckEvidenceCommand;
import io.blockdb.cli.check.CheckExportCommand;
import io.blockdb.cli.check.CheckReceiptCommand;
import io.blockdb.cli.check.CheckStateCommand;
import io.blockdb.cli.cluster.ClusterCommand;
import io.blockdb.cli.demo.DemoCommand;
import io.blockdb.cli.doctor.BenchCommand;
import io.blockdb.cli.doctor.DoctorCommand;
import io.blockdb.cli.doctor.PackCommand;
import io.blockdb.cli.doctor.StatsCommand;
import io.blockdb.cli.entries.DeleteCommand;
import io.blockdb.cli.entries.DiffCommand;
import io.blockdb.cli.entries.EraseCommand;
import io.blockdb.cli.entries.FindCommand;
import io.blockdb.cli.entries.GetCommand;
import io.blockdb.cli.entries.HistoryCommand;
import io.blockdb.cli.entries.LogCommand;
import io.blockdb.cli.entries.PutCommand;
import io.blockdb.cli.entries.ScanCommand;
import io.blockdb.cli.entries.WatchCommand;
import io.blockdb.cli.export.ExportCommand;
import io.blockdb.cli.follow.FollowCommand;
import io.blockdb.cli.imports.BatchCommand;
import io.blockdb.cli.imports.ImportCommand;
import io.blockdb.cli.init.InitCommand;
import io.blockdb.cli.mirror.MirrorCommand;
import io.blockdb.cli.options.AttachedValueCheck;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.ConnectionSettings;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.PathText;
import io.blockdb.cli.prove.CheckpointCommand;
import io.blockdb.cli.prove.EvidenceCommand;
import io.blockdb.cli.prove.KeyCommand;
import io.blockdb.cli.prove.ProveConsistencyCommand;
import io.blockdb.cli.prove.ReceiptCommand;
import io.blockdb.cli.tables.HoldCommand;
import io.blockdb.cli.tables.IndexCommand;
import io.blockdb.cli.tables.TableCommand;
import io.blockdb.cli.verify.VerifyCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Builds picocli's tree of commands. Reading the annotations of all commands would take longer than most commands take
 * to run, so the tree normally contains only the commands whose names occur in the arguments. Help, completion and the
 * suggestions for a misspelt command use the whole tree.
 */
public final class CommandTree {
    private static final Map<String, List<String>> GROUPS = new LinkedHashMap<>();

    /** The commands listed in the short help, which must fit on a screen of 24 lines. */
    private static final List<String> EVERYDAY = List.of(
            "demo",
            "put",
            "get",
            "scan",
            "find",
            "history",
            "table",
            "import",
            "interactive",
            "receipt",
            "evidence",
            "check",
            "verify",
            "stats",
            "init",
            "cluster",
            "backup",
            "restore");

    private static final String OVERVIEW = "overview";

    static {
        // Speed up startup: picocli would otherwise search all jars for Groovy, and prepare converters that no option
        // uses.
        System.setProperty("picocli.disable.closures", "true");
        System.setProperty("picocli.converters.excludes", "java.(sql|time).*");
    }

    static {
        GROUPS.put(
                "Data",
                List.of(
                        "put", "get", "delete", "scan", "find", "history", "diff", "log", "watch", "table", "index",
                        "batch", "import", "export", "follow", "mirror"));
        GROUPS.put("Transactions", List.of("begin", "commit", "rollback", "tx"));
        GROUPS.put(
                "Ledger and proofs",
                List.of(
                        "verify",
                        "audit",
                        "receipt",
                        "check",
                        "evidence",
                        "checkpoint",
                        "key",
                        "prove-consistency",
                        "erase",
                        "hold"));
        GROUPS.put(
                "Maintenance",
                List.of("init", "stats", "auth", "cluster", "backup", "restore", "pack", "doctor", "bench"));
        GROUPS.put("Other", List.of("demo", "interactive", "completion", "help"));
        GROUPS.put(
                "Variants of 'check' for a single file type",
                List.of("check-receipt", "check-state", "check-evidence", "check-consistency", "check-export"));
    }

    private CommandTree() {}

    /** Returns the names of all top-level commands, in the order in which the help lists them. */
    static List<String> names() {
        return GROUPS.values().stream().flatMap(List::stream).toList();
    }

    /**
     * Builds a tree with only the commands that the arguments name. Builds the whole tree for {@code help},
     * {@code completion} and {@code interactive}, and for arguments with neither a command nor {@code --version}.
     */
    static CommandLine of(CliSession session, String... arguments) {
        Set<String> given = Set.copyOf(List.of(arguments));
        CommandLine line = tree(session, given);
        boolean whole = (line.getSubcommands().isEmpty() && !given.contains("--version") && !given.contains("-V"))
                || given.contains("help")
                || given.contains("completion")
                || given.contains("interactive");
        return whole ? whole(session) : line;
    }

    /** Builds the tree of all commands. */
    public static CommandLine whole(CliSession session) {
        return tree(session, null);
    }

    private static CommandLine tree(CliSession session, @Nullable Set<String> given) {
        RootCommand root = new RootCommand(session);
        CommandLine line = new CommandLine(root);
        root.addSettingsTo(line.getCommandSpec());
        if (given == null || ConnectionSettings.appliesTo(session, given)) {
            root.serverSettings().addTo(line.getCommandSpec());
        }
        for (List<String> group : GROUPS.values()) {
            for (String name : group) {
                if (given == null || given.contains(name)) {
                    line.addSubcommand(name, command(name));
                }
            }
        }
        UsageMessageSpec usage = line.getCommandSpec().usageMessage();
        if (given == null || given.contains("--help") || given.contains("-h")) {
            List<String> footer = new ArrayList<>(root.settingsHelp());
            footer.addAll(List.of(usage.footer()));
            usage.footer(footer.toArray(new String[0]));
        }
        configure(line);
        if (given == null) { // Only the whole tree's command list is ever printed.
            usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, Section.EMPTY);
            usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Section.ALL_COMMANDS);
            usage.sectionMap().put(OVERVIEW, Section.EVERYDAY_COMMANDS);
            usage.sectionKeys(List.of(OVERVIEW));
        }
        return line;
    }

    /**
     * The custom sections of the top-level help. They are not lambdas, because a lambda would keep the interface
     * {@code IHelpSectionRenderer} out of the class data sharing (CDS) archive. Picocli's own sections implement that
     * interface, so they could not be archived either.
     */
    private enum Section implements IHelpSectionRenderer {
        EMPTY,
        ALL_COMMANDS,
        EVERYDAY_COMMANDS;

        @Override
        public String render(Help help) {
            return switch (this) {
                case EMPTY -> "";
                case ALL_COMMANDS -> groups(help);
                case EVERYDAY_COMMANDS -> overview(help);
            };
        }
    }

    /** Switches the top-level help from the short overview to the full list of commands, options and settings. */
    static void showAll(CommandLine whole) {
        whole.getCommandSpec().usageMessage().sectionKeys(new UsageMessageSpec().sectionKeys());
    }

    private static String overview(Help help) {
        StringBuilder text =
                new StringBuilder(help.header().strip() + "\n" + help.synopsisHeading() + help.customSynopsis() + "\n");
        for (String name : EVERYDAY) {
            CommandLine command =
                    Objects.requireNonNull(help.commandSpec().subcommands().get(name));
            text.append("  %-11s %s\n"
                    .formatted(name, command.getCommandSpec().usageMessage().description()[0]));
        }
        return text + "\nSee 'blockdb-cli help COMMAND', or 'blockdb-cli help --all' for all commands.\n";
    }

    /**
     * Creates the command with the given name. It uses a switch statement rather than a switch expression: for an
     * expression, some compilers record the common superclass of all results, and the JVM's verifier then loads every
     * command class.
     */
    private static Object command(String name) {
        switch (name) {
            case "put":
                return new PutCommand();
            case "get":
                return new GetCommand();
            case "delete":
                return new DeleteCommand();
            case "scan":
                return new ScanCommand();
            case "find":
                return new FindCommand();
            case "history":
                return new HistoryCommand();
            case "diff":
                return new DiffCommand();
            case "log":
                return new LogCommand();
            case "watch":
                return new WatchCommand();
            case "table":
                return new TableCommand();
            case "index":
                return new IndexCommand();
            case "batch":
                return new BatchCommand();
            case "import":
                return new ImportCommand();
            case "export":
                return new ExportCommand();
            case "follow":
                return new FollowCommand();
            case "mirror":
                return new MirrorCommand();
            case "begin":
                return new BeginCommand();
            case "commit":
                return new CommitCommand();
            case "rollback":
                return new RollbackCommand();
            case "tx":
                return new TxCommand();
            case "verify":
                return new VerifyCommand();
            case "audit":
                return new AuditCommand();
            case "receipt":
                return new ReceiptCommand();
            case "checkpoint":
                return new CheckpointCommand();
            case "key":
                return new KeyCommand();
            case "prove-consistency":
                return new ProveConsistencyCommand();
            case "erase":
                return new EraseCommand();
            case "hold":
                return new HoldCommand();
            case "check":
                return new CheckCommand();
            case "check-state":
                return new CheckStateCommand();
            case "evidence":
                return new EvidenceCommand();
            case "check-evidence":
                return new CheckEvidenceCommand();
            case "check-receipt":
                return new CheckReceiptCommand();
            case "check-consistency":
                return new CheckConsistencyCommand();
            case "check-export":
                return new CheckExportCommand();
            case "backup":
                return new BackupCommand();
            case "restore":
                return new RestoreCommand();
            case "init":
                return new InitCommand();
            case "stats":
                return new StatsCommand();
            case "auth":
                return new AuthCommand();
            case "cluster":
                return new ClusterCommand();
            case "doctor":
                return new DoctorCommand();
            case "pack":
                return new PackCommand();
            case "bench":
                return new BenchCommand();
            case "demo":
                return new DemoCommand();
            case "interactive":
                return new InteractiveCommand();
            case "completion":
                return new CompletionCommand();
            case "help":
                return new HelpCommand();
            default:
                throw new AssertionError(name);
        }
    }

    /**
     * Applies the parser and help settings that all commands share. Arguments are taken literally, without expansion or
     * trimming.
     */
    private static void configure(CommandLine line) {
        line.setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpWidth(80)
                .setUsageHelpLongOptionsMaxWidth(34)
                .registerConverter(Path.class, new PathText());
        describe(line.getCommandSpec(), true);
    }

    private static void describe(CommandSpec spec, boolean root) {
        UsageMessageSpec usage = spec.usageMessage();
        spec.addOption(OptionSpec.builder("-h", "--help")
                .usageHelp(true)
                .preprocessor(new AttachedValueCheck())
                .description("Show this help.")
                .build());
        if (spec.userObject() instanceof BaseCommand command) {
            command.addOutputOption(spec);
        }
        usage.exitCodeListHeading("%nExit codes:%n").exitCodeList(ExitCode.descriptions());
        if (root) {
            spec.addOption(OptionSpec.builder("-V", "--version")
                    .versionHelp(true)
                    .preprocessor(new AttachedValueCheck())
                    .description("Show the BlockDB and JVM versions.")
                    .build());
        } else {
            usage.synopsisHeading("Usage: ").abbreviateSynopsis(true);
            usage.optionListHeading("%nOptions:%n");
            usage.parameterListHeading("%nArguments:%n");
        }
        usage.footer(HelpLines.fit(List.of(usage.footer()), HelpLines.WIDTH).toArray(new String[0]));
        for (CommandLine sub : spec.subcommands().values()) {
            describe(sub.getCommandSpec(), false);
        }
    }

    /** Returns the help for interactive mode: a grouped list of all commands, each with a one-line description. */
    public static String summary(CliSession session) {
        return groups(new Help(whole(session).getCommandSpec())).stripLeading()
                + "\nType 'help COMMAND' for details, or 'exit' to quit.\n";
    }

    private static String groups(Help help) {
        StringBuilder text = new StringBuilder();
        for (Map.Entry<String, List<String>> group : GROUPS.entrySet()) {
            text.append('\n').append(group.getKey()).append(":\n");
            for (String name : group.getValue()) {
                Help sub = help.subcommands().get(name);
                if (sub != null) {
                    String[] description = sub.commandSpec().usageMessage().description();
                    String row = "  %-18s %s".formatted(name, description[0]);
                    HelpLines.fit(List.of(row), 80)
                            .forEach(line -> text.append(line).append('\n'));
                }
            }
        }
        return text.toString();
    }
}
