package io.blockdb.cli.options;

import io.blockdb.cli.output.Streams;
import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Setting;
import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/**
 * Finds the options of a command line that have no effect, before the command runs.
 *
 * <p>They cause warnings rather than errors, because scripts may already pass them. An environment variable never
 * causes a warning, and neither does an option that only asks for what happens anyway, such as {@code --count} with
 * {@code --sum}. A command itself warns if an option's effect depends on its input, such as a file's format.
 */
public final class IneffectiveOptions {
    private static final String HTTPS = "an https:// URL";

    /** Stands for every command that gets the global options, which a statement of a session does not. */
    private static final List<String> ANY = List.of("*");

    /** These commands reject or display the global options, or print the help. */
    private static final List<String> WITHOUT_GLOBAL_RULES = list("init, doctor, help");

    private static final List<String> OFFLINE = list("check, check-receipt, check-state, check-evidence,"
            + " check-consistency, check-export, backup verify, backup new-key, cluster demo, completion");
    private static final List<String> DATABASE = list("--data-dir, --url");
    private static final List<String> TLS = list("--tls-ca, --tls-cert, --tls-key");
    private static final List<String> CONNECTION = join(list("--token-file, --timeout"), TLS);
    private static final List<String> TUNING =
            list("--wal-sync-interval, --compaction-threshold, --blockchain-batch-size");
    private static final List<String> SIGNER = list("--signer-timeout, --vault-token-file, --vault-ca");
    private static final List<String> WRITING =
            join(TUNING, join(list("--signing-key, --signer, --previous-signer, --checkpoint-interval"), SIGNER));
    private static final List<String> ENGINE = join(WRITING, list("--memtable-size, --anchor-path"));

    /** If one of these options were ignored, a check would succeed without the keys or claims that the user meant. */
    private static final List<String> NEVER_EMPTY = list("--verifier-key, --require");

    /** The first rule that matches an option gives the reason. */
    private static final List<Rule> RULES = List.of(
            because(OFFLINE, join(DATABASE, join(CONNECTION, ENGINE)), "opens no database", ""),
            because(list("bench, cluster compare, cluster choose, cluster recover"), ENGINE, "has fixed settings", ""),
            with("bench", join(DATABASE, CONNECTION), "--dir"),
            because(
                    list("get, scan, find, history, diff, log, export, table list, index list, hold list, auth list,"
                            + " auth token list"),
                    WRITING,
                    "only reads",
                    "--verified, --proved, --proof, --proofs, --receipt, --definitions"),
            because(list("verify, audit, key"), TUNING, "only reads", "--repair, --evidence"),
            without("*", CONNECTION, "--url"),
            without("*", TLS, HTTPS),
            without("*", SIGNER, "--signer, --previous-signer"),
            without("*", list("--checkpoint-interval"), "'interactive', 'tx run'"),
            without("scan, export", list("--key-encoding"), "--prefix, --from, --to"),
            without("diff, hold place", list("--key-encoding"), "--prefix"),
            without("watch, evidence", list("--key-encoding"), "KEY, --prefix"),
            without("verify", list("--key-encoding"), "--key"),
            without("check, check-state", list("--key-encoding"), "--get, --history, --prefix, --from, --to"),
            with("scan", list("--keys-only"), "--count").onlyWith("--verified, --proved, --proof"),
            with("diff", list("--keys-only"), "--count, --sum"),
            without("table create, table alter", list("--yes"), "--erase-after"),
            with("import", list("--stop-on-warning"), "--dry-run, --definitions"),
            without("export", list("--force"), "--output, --proofs"),
            with("follow", list("--table, --events, --secret-file"), "--status, --show"),
            with("follow", list("--schema, --exclude, --columns, --hash-key, --authors"), "--check, --status, --show"),
            with("follow", list("--proved, --metrics-file"), "--check, --status, --show, --remove"),
            with("verify", list("--temp-dir"), "--quick"),
            without("audit", list("--min-lock"), "--bucket"),
            without("audit", list("--full"), "--bucket, --stamp-ca"),
            without("audit", list("--max-age, --since"), "--bucket, --stamp-ca, --witnesses"),
            without("receipt", list("--table"), "KEY"),
            with("erase", list("--table, --author, --on-behalf-of, --reference"), "--list, --pending"),
            with("erase", list("--key-encoding, --wait"), "--list, --pending, --due, --resume"),
            with("help", list("--all"), "COMMAND"));

    /**
     * Declares that some options have no effect in some commands. A condition is an option, the label of a positional
     * argument, a command's name in quotes, or {@link #HTTPS}.
     *
     * @param all the rule matches only if each of these lists has a condition that holds
     * @param none the rule matches only if none of these conditions holds
     * @param reason the end of the warning. {@code %1$s} is the command, and {@code %2$s} the condition of the first
     *     list in {@code all} that holds
     */
    private record Rule(
            List<String> commands, List<String> options, List<List<String>> all, List<String> none, String reason) {
        Rule onlyWith(String conditions) {
            return new Rule(commands, options, join(all, List.of(list(conditions))), none, reason);
        }

        boolean matches(String command, boolean global, Set<String> conditions) {
            for (List<String> alternatives : all) {
                if (Collections.disjoint(alternatives, conditions)) {
                    return false;
                }
            }
            return (commands.equals(ANY) ? global : commands.contains(command))
                    && Collections.disjoint(none, conditions);
        }

        String reason(String command, Set<String> conditions) {
            List<String> found = new ArrayList<>(all.isEmpty() ? List.of() : all.get(0));
            found.retainAll(conditions);
            return reason.formatted(command, found.isEmpty() ? "" : found.get(0));
        }
    }

    private IneffectiveOptions() {}

    private static Rule with(String commands, List<String> options, String conditions) {
        return new Rule(list(commands), options, List.of(list(conditions)), List.of(), " with %2$s");
    }

    private static Rule without(String commands, List<String> options, String conditions) {
        int last = conditions.lastIndexOf(", ");
        String text = last < 0 ? conditions : conditions.substring(0, last) + " or" + conditions.substring(last + 1);
        return new Rule(list(commands), options, List.of(), list(conditions), " without " + text);
    }

    private static Rule because(List<String> commands, List<String> options, String fact, String unless) {
        return new Rule(commands, options, List.of(), list(unless), ", because '%1$s' " + fact);
    }

    private static List<String> list(String names) {
        List<String> list = new ArrayList<>();
        for (String name : names.split(",", -1)) {
            list.add(name.strip());
        }
        return list;
    }

    private static <T> List<T> join(List<T> first, List<T> second) {
        List<T> both = new ArrayList<>(first);
        both.addAll(second);
        return both;
    }

    /**
     * Returns a warning for each option that has no effect.
     *
     * @throws UsageException if a list of trusted keys or required claims is empty
     */
    @SuppressWarnings("ReferenceEquality") // Tests whether the last command is the root.
    public static List<String> warnings(ParseResult parsed, RootCommand root) {
        List<String> warnings = new ArrayList<>();
        Map<String, OptionSpec> given = new LinkedHashMap<>();
        ParseResult last = parsed;
        for (ParseResult level = parsed; level != null; level = level.subcommand()) {
            if (level.isUsageHelpRequested() || level.isVersionHelpRequested()) {
                return List.of();
            }
            collect(level, given, warnings);
            last = level;
        }
        if (given.isEmpty() || last == parsed || last.commandSpec().userObject() instanceof CommandGroup) {
            return Collections.unmodifiableList(warnings);
        }
        String command = last.commandSpec()
                .qualifiedName()
                .substring(parsed.commandSpec().name().length() + 1);
        boolean global = root.session().shared() == null && !WITHOUT_GLOBAL_RULES.contains(command);
        Set<String> conditions = conditions(command, given.keySet(), last, root);
        for (Map.Entry<String, OptionSpec> option : given.entrySet()) {
            String name = option.getKey();
            if (option.getValue().getValue() instanceof Collection<?> values && values.isEmpty()) {
                if (NEVER_EMPTY.contains(name)) {
                    throw new UsageException(name + " is an empty list, so nothing was checked");
                }
                warnings.add(name + " has no effect, because its list is empty");
                continue;
            }
            for (Rule rule : RULES) {
                if (rule.options().contains(name) && rule.matches(command, global, conditions)) {
                    warnings.add(name + " has no effect" + rule.reason(command, conditions));
                    break;
                }
            }
        }
        return Collections.unmodifiableList(warnings);
    }

    /**
     * Adds the options that follow one word of the command's name to {@code given}. Warns of those that the parser
     * accepts but the command never sees: an option of a parent command, and a global option that is overridden.
     */
    private static void collect(ParseResult level, Map<String, OptionSpec> given, List<String> warnings) {
        ParseResult next = level.subcommand();
        for (OptionSpec option : level.matchedOptionsSet()) {
            String name = option.longestName();
            if (next != null && level.commandSpec().parent() != null && !option.inherited()) {
                boolean movable = next.commandSpec().findOption(name) != null;
                warnings.add(name + " has no effect " + (movable ? "before '" : "with '")
                        + next.commandSpec().name() + (movable ? "': put it after that word" : "'"));
                continue;
            }
            OptionSpec earlier = given.put(name, option);
            if (earlier != null && !earlier.originalStringValues().equals(option.originalStringValues())) {
                warnings.add("the first " + name + " has no effect, because a later one overrides it");
            }
        }
    }

    /** Returns the conditions that hold. An environment variable can satisfy a condition in place of its option. */
    private static Set<String> conditions(String command, Set<String> given, ParseResult last, RootCommand root) {
        Streams streams = root.session().streams();
        Set<String> conditions = new HashSet<>(given);
        conditions.add("'" + command + "'");
        for (PositionalParamSpec argument : last.matchedPositionals()) {
            conditions.add(argument.paramLabel());
        }
        for (Setting<?> signer : List.of(DatabaseSettings.SIGNER, DatabaseSettings.PREVIOUS_SIGNER)) {
            if (!SettingOptions.find(streams, signer, null).value().isEmpty()) {
                conditions.add(signer.flagName());
            }
        }
        String url = root.serverSettings().url();
        if (url == null) {
            boolean ignoresVariable = given.contains("--data-dir") || command.equals("demo");
            url = ignoresVariable ? "" : streams.variable(ConnectionSettings.URL_VARIABLE);
        }
        if (!url.isEmpty()) {
            conditions.add("--url");
        }
        if (url.toLowerCase(Locale.ROOT).contains("https://")) {
            conditions.add(HTTPS);
        }
        return conditions;
    }
}
