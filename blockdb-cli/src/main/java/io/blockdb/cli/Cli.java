package io.blockdb.cli;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.IneffectiveOptions;
import io.blockdb.cli.options.RootCommand;
import io.blockdb.cli.options.SourceTimeResolver;
import io.blockdb.cli.options.TypoSuggestions;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Style;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Runs one command: parses the arguments, calls the command, and turns any exception into a one-line message and an
 * exit code.
 */
public final class Cli {
    private final CliSession session;

    public Cli(CliSession session) {
        this.session = session;
    }

    /**
     * Runs the command that the process was started with, and returns its exit code.
     *
     * @param decoded the arguments as the JVM decoded them, possibly with replacement characters
     */
    int runProcess(String... decoded) {
        String[] arguments = ProcessArguments.restore(decoded);
        if (arguments == null) {
            session.messages()
                    .error("an argument is not valid UTF-8; --key-encoding and --value-encoding take bytes as hex or"
                            + " base64");
            return ExitCode.USAGE;
        }
        return run(arguments);
    }

    /** Runs one command, flushes its output, and returns its exit code. */
    public int run(String... arguments) {
        CommandLine line = CommandTree.of(session, arguments);
        // Collect picocli's help in memory: a PrintWriter on standard output would swallow errors, such as a full disk.
        StringWriter help = new StringWriter();
        PrintWriter err = new PrintWriter(session.messages().stream(), true, StandardCharsets.UTF_8);
        line.setOut(new PrintWriter(help, true)).setErr(err);
        Handlers handlers = new Handlers(line, arguments);
        line.setExecutionStrategy(handlers)
                .setParameterExceptionHandler(handlers)
                .setExecutionExceptionHandler(handlers);
        session.cancellation().begin();
        int code;
        try {
            code = line.execute(arguments);
        } catch (OutOfMemoryError e) {
            code = fail(e, debug(line));
        } finally {
            session.cancellation().end();
            session.out().unproved(List.of());
            session.out().claims(null);
        }
        err.flush();
        code = finish(code, help.toString(), debug(line));
        Path directory = ((RootCommand) line.getCommand()).usedDirectory();
        // In interactive mode, file owners are checked only once, when the session ends.
        if (directory != null && session.shared() == null) {
            FileOwnerCheck.run(directory, session.messages());
        }
        return code;
    }

    /**
     * The callbacks for picocli. They are not lambdas, because lambdas of picocli's interfaces cannot be stored in a
     * class data sharing (CDS) archive. Linking the first lambda that is not archived takes as long as opening a
     * database.
     */
    private final class Handlers implements IExecutionStrategy, IParameterExceptionHandler, IExecutionExceptionHandler {
        private final CommandLine line;
        private final String[] arguments;

        Handlers(CommandLine line, String... arguments) {
            this.line = line;
            this.arguments = arguments;
        }

        @Override
        public int execute(ParseResult parsed) {
            return Cli.this.execute(parsed, line);
        }

        @Override
        public int handleParseException(ParameterException e, String[] given) {
            return reportParseError(e, arguments);
        }

        @Override
        public int handleExecutionException(Exception e, CommandLine command, ParseResult parsed) {
            return fail(e, debug(line));
        }
    }

    private int execute(ParseResult parsed, CommandLine line) {
        try {
            session.chooseStyle(((RootCommand) line.getCommand()).colour());
        } catch (UsageException e) {
            return fail(e, debug(line));
        }
        line.setColorScheme(
                CommandLine.Help.defaultColorScheme(session.style() == Style.COLOURED ? Ansi.ON : Ansi.OFF));
        try {
            for (String warning : IneffectiveOptions.warnings(parsed, (RootCommand) line.getCommand())) {
                session.messages().warning(warning);
            }
            SourceTimeResolver.resolve(parsed, (RootCommand) line.getCommand());
        } catch (IOException | RuntimeException e) {
            return fail(e, debug(line));
        }
        return new CommandLine.RunLast().execute(parsed);
    }

    private static boolean debug(CommandLine line) {
        return ((RootCommand) line.getCommand()).debug();
    }

    private int finish(int code, String help, boolean debug) {
        try {
            session.out().text(help);
            session.out().flush();
            return code;
        } catch (IOException e) {
            int failed = fail(e, debug);
            return failed == ExitCode.DONE ? code : failed;
        }
    }

    private int fail(Throwable e, boolean debug) {
        try {
            session.out().flush();
        } catch (IOException unwritable) {
            e.addSuppressed(unwritable);
        }
        int code = ErrorReport.of(e).report(session.messages());
        if (debug) {
            e.printStackTrace(session.messages().stream());
        }
        return code;
    }

    /**
     * Prints a one-line error for arguments that cannot be parsed, with a suggestion if possible, and returns the exit
     * code for wrong usage.
     */
    private int reportParseError(ParameterException e, String[] arguments) {
        CommandLine command = e.getCommandLine();
        String message = String.valueOf(e.getMessage());
        session.refusedArgument(TypoSuggestions.index(e, arguments));
        if (e instanceof UnmatchedArgumentException unmatched) {
            // The partial command tree may lack the command that the user meant, so take suggestions from the whole
            // tree.
            if (command.getParent() == null && command.getSubcommands().size() < 10) {
                command = CommandTree.whole(session);
            }
            message = TypoSuggestions.message(command, unmatched.getUnmatched());
        } else {
            message = TypoSuggestions.suggest(message, e);
        }
        // Hide PostgreSQL URLs in the message, because they may contain a password.
        message = message.replaceAll("(postgres(?:ql)?://)\\S*[^\\s',]", "$1…");
        String name = command.getCommandSpec().qualifiedName();
        if (session.shared() != null) {
            name = name.substring(Math.min(name.length(), "blockdb-cli ".length()));
        }
        session.messages()
                .error(TypoSuggestions.reword(message) + "; see '" + (name.isEmpty() ? "help" : name + " --help")
                        + "'");
        if (debug(command.getCommandSpec().root().commandLine())) {
            e.printStackTrace(session.messages().stream());
        }
        return ExitCode.USAGE;
    }
}
