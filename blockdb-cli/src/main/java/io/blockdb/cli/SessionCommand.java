package io.blockdb.cli;

import io.blockdb.base.Spelling;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Runs the meta-commands of interactive mode, such as {@code \timing}. They begin with a backslash, as in psql, or with
 * a dot, as in sqlite.
 *
 * <p>Threading: not thread-safe.
 */
final class SessionCommand {
    private static final List<String> NAMES = List.of("?", "help", "output", "tables", "timing", "use", "quit");

    private static final String HELP = """

            Session:
              \\timing [on|off]   show how long each command takes; also .timer
              \\output [FORMAT]   write results as table, json, jsonl, csv or raw; auto: as usual; also .mode
              \\tables            list the tables; also .tables, \\dt
              \\use [TABLE]       the table for commands without --table; \\use default goes back
              \\? \\help [COMMAND] this help, or the help of a command; also .help
              \\quit              leave; also .quit, \\q, exit, Ctrl-D
            A statement continues on the next line while a quote is open, or after a
            backslash at the end. Ctrl-C cancels the line or the running command. A line
            that begins with a space is not kept in the history.
            """;

    private final CliSession session;
    private boolean timing;

    SessionCommand(CliSession session) {
        this.session = session;
    }

    /** Returns whether a statement is a meta-command, that is, begins with a backslash or a dot. */
    static boolean is(String statement) {
        String text = statement.strip();
        return text.startsWith("\\") || text.startsWith(".");
    }

    /** Returns the names of the meta-commands, each with its leading backslash. */
    static List<String> names() {
        return NAMES.stream().map(name -> "\\" + name).toList();
    }

    /** Returns whether the user has turned on the display of each command's duration. */
    boolean timing() {
        return timing;
    }

    /** Returns the help text for the meta-commands. */
    static String help() {
        return HELP;
    }

    /**
     * Runs a meta-command, or translates it into an ordinary command for the caller to run.
     *
     * @return the words of the ordinary command, or the single word {@code exit} to end the session; null if the
     *     meta-command has been run
     * @throws UsageException if there is no such meta-command, or its arguments are wrong
     */
    @Nullable
    List<String> run(String statement) throws IOException {
        String[] words = statement.strip().substring(1).strip().split("\\s+");
        String argument = words.length > 1 ? words[1] : null;
        switch (words[0].toLowerCase(Locale.ROOT)) {
            case "?", "h", "help":
                return argument == null ? List.of("help") : List.of("help", argument);
            case "q", "quit", "exit":
                return List.of("exit");
            case "tables", "dt", "d":
                return List.of("table", "list");
            case "timing", "timer":
                timing(argument);
                return null;
            case "use":
                use(ShellWords.split(statement.strip().substring(1).strip().substring(words[0].length())));
                return null;
            case "output", "mode", "format":
                output(argument);
                return null;
            default:
                String nearest = Spelling.nearest(words[0], NAMES);
                throw new UsageException("unknown session command '" + statement.strip() + "'"
                        + (nearest == null ? "; \\? lists them" : " (did you mean '\\" + nearest + "'?)"));
        }
    }

    private void timing(@Nullable String argument) {
        if (argument == null) {
            timing = !timing;
        } else if (argument.equalsIgnoreCase("on") || argument.equalsIgnoreCase("off")) {
            timing = argument.equalsIgnoreCase("on");
        } else {
            throw new UsageException("\\timing takes on or off, not '" + argument + "'");
        }
        session.messages().line("Timing is " + (timing ? "on." : "off."));
    }

    /**
     * Selects the session's current table if the arguments name one, and prints the current table. The prompt does not
     * change, because programs that drive a session rely on it.
     */
    private void use(List<String> arguments) throws IOException {
        DatabaseProvider source = session.shared();
        if (arguments.size() > 1) {
            throw new UsageException("\\use takes one table; put quotes around a name with spaces");
        }
        if (!arguments.isEmpty()) {
            TableName table = TableNames.parse(arguments.get(0));
            if (source != null) {
                try {
                    source.reading(db -> {
                        UnknownTable.note(db, table, session.messages());
                        return table;
                    });
                } catch (NoDatabaseException e) {
                    session.messages().note(e.getMessage() + " yet: the first write creates it");
                }
            }
            session.use(table);
        }
        session.messages().line("Table is " + Text.printable(session.table().toString()) + ".");
    }

    private void output(@Nullable String argument) {
        if (argument != null && argument.equalsIgnoreCase("auto")) {
            session.format(null);
        } else if (argument != null) {
            OutputFormat format = OutputFormat.named(argument);
            if (format == null) {
                List<String> known =
                        BaseCommand.RECORDS.stream().map(OutputFormat::toString).toList();
                String nearest = Spelling.nearest(argument, known);
                throw new UsageException("\\output '" + argument + "': there are " + known + " and auto"
                        + (nearest == null ? "" : " (did you mean '" + nearest + "'?)"));
            }
            session.format(format);
        }
        OutputFormat format = session.format();
        session.messages().line("Output is " + (format == null ? "auto." : format + "."));
    }
}
