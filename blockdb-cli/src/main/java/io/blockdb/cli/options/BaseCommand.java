package io.blockdb.cli.options;

import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The base class of all commands: gives access to the session and the database, and chooses the output format. */
public abstract class BaseCommand implements Callable<Integer> {
    /**
     * The output formats of commands that print records. The default is a table on a terminal, and JSON lines
     * elsewhere.
     */
    public static final List<OutputFormat> RECORDS =
            List.of(OutputFormat.TABLE, OutputFormat.JSONL, OutputFormat.JSON, OutputFormat.CSV, OutputFormat.RAW);

    /** The output formats of commands that print a one-sentence result: plain text or JSON. */
    public static final List<OutputFormat> SENTENCE = List.of(OutputFormat.TABLE, OutputFormat.JSON);

    private static final String OUTPUT = "--output";
    private static final String FOR_SPREADSHEET = "--for-spreadsheet";

    @Spec
    private CommandSpec spec;

    /** Runs the command and returns an {@link ExitCode}. */
    @Override
    public abstract Integer call() throws IOException;

    /**
     * Returns the formats that {@code --output} accepts. The list is empty if the command has no such option, or
     * declares its own.
     */
    protected List<OutputFormat> formats() {
        return List.of();
    }

    /** Returns the default output format, which applies if the user does not choose one. */
    protected OutputFormat usualFormat() {
        return formats().equals(RECORDS) && !session().streams().outIsTerminal()
                ? OutputFormat.JSONL
                : OutputFormat.TABLE;
    }

    /**
     * Adds the option {@code --output} if the command has {@link #formats}, and {@code --for-spreadsheet} if these
     * include CSV. {@code --output} is not an annotated field, because each command accepts different formats. It is
     * parsed as a string, so that {@link #format} can list the accepted formats in its error message.
     */
    public final void addOutputOption(CommandSpec own) {
        if (formats().isEmpty()) {
            return;
        }
        List<String> names = formats().stream().map(OutputFormat::toString).toList();
        int last = names.size() - 1;
        own.addOption(OptionSpec.builder("-o", OUTPUT)
                .paramLabel("FORMAT")
                .type(String.class)
                .preprocessor(new AttachedValueCheck())
                .completionCandidates(names)
                .description(
                        "Output format: " + String.join(", ", names.subList(0, last)) + " or " + names.get(last) + ".")
                .build());
        if (formats().contains(OutputFormat.CSV)) {
            own.addOption(OptionSpec.builder(FOR_SPREADSHEET)
                    .description("Write CSV that is safe to open in a spreadsheet.")
                    .build());
        }
    }

    private boolean forSpreadsheet() {
        OptionSpec option = spec.findOption(FOR_SPREADSHEET);
        return option != null && Boolean.TRUE.equals(option.getValue());
    }

    /** Returns whether the arguments choose a format, with {@code --output} or {@code --for-spreadsheet}. */
    protected final boolean formatGiven() {
        return spec.findOption(OUTPUT).getValue() != null || forSpreadsheet();
    }

    /**
     * Returns the output format. In order of precedence, it comes from the command's options, the session's
     * {@code \output}, {@code BLOCKDB_OUTPUT} and {@link #usualFormat}. The session's format and the variable apply to
     * all commands, so they may name a format that this command lacks. JSON and JSON lines then substitute for each
     * other if possible, and otherwise the default applies.
     *
     * @throws UsageException if {@code BLOCKDB_OUTPUT} is not a format
     */
    protected final OutputFormat format() {
        return format(formats(), usualFormat());
    }

    /**
     * Returns the output format for a result that supports only some of the command's formats. The precedence is that
     * of {@link #format()}.
     */
    protected final OutputFormat format(List<OutputFormat> formats, OutputFormat defaultFormat) {
        OptionSpec option = spec.findOption(OUTPUT);
        String given = option.getValue();
        session().forSpreadsheet(forSpreadsheet());
        if (forSpreadsheet()) {
            if (!formats.contains(OutputFormat.CSV)
                    || (given != null && OutputFormat.named(given) != OutputFormat.CSV)) {
                throw new UsageException("--for-spreadsheet writes CSV, not " + (given == null ? formats : given));
            }
            return OutputFormat.CSV;
        }
        if (given != null) {
            OutputFormat format = OutputFormat.named(given);
            if (format == null || !formats.contains(format)) {
                throw new ParameterException(
                        spec.commandLine(), "--output '" + given + "': this command writes " + formats, option, given);
            }
            return format;
        }
        OutputFormat requested = requestedFormat();
        OutputFormat nearest = requested == null ? null : OutputFormat.nearest(requested, formats);
        return nearest == null ? defaultFormat : nearest;
    }

    private @Nullable OutputFormat requestedFormat() {
        OutputFormat chosen = session().format();
        String variable = session().streams().variable("BLOCKDB_OUTPUT");
        if (chosen != null || variable.isEmpty()) {
            return chosen;
        }
        OutputFormat format = OutputFormat.named(variable);
        if (format == null) {
            throw new UsageException("BLOCKDB_OUTPUT: '" + variable + "' is not one of " + RECORDS);
        }
        return format;
    }

    /**
     * Prepares another command to run on this command's behalf, with the same session and {@code --output}, and returns
     * that command.
     */
    protected final <T extends BaseCommand> T delegate(T other) {
        ((BaseCommand) other).spec = spec;
        return other;
    }

    protected final CommandSpec spec() {
        return spec;
    }

    protected final RootCommand root() {
        return (RootCommand) spec.root().userObject();
    }

    protected final CliSession session() {
        return root().session();
    }

    protected final Output out() {
        return session().out();
    }

    protected final ErrorOutput messages() {
        return session().messages();
    }

    protected final DatabaseProvider database() throws IOException {
        return root().database();
    }
}
