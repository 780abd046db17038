package io.blockdb.cli.options;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.output.Cancellation;
import io.blockdb.cli.output.Colour;
import io.blockdb.cli.output.Console;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Streams;
import io.blockdb.cli.output.Style;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * The state that all commands of a process share: the streams, the clock and, in interactive mode, the open database
 * and the session's settings.
 *
 * <p>Threading: not thread-safe.
 */
public final class CliSession implements Console {
    private final Streams streams;
    private final InstantSource clock;
    private final Output out;
    private final ErrorOutput messages;
    private final Cancellation cancellation = new Cancellation();
    private Style style = Style.PLAIN;
    private @Nullable Colour colour;
    private @Nullable OutputFormat format;
    private boolean forSpreadsheet;
    private int rejectedArgumentIndex = -1;
    private @Nullable DatabaseProvider shared;
    private TableName table = TableName.DEFAULT;
    private Confirmation.@Nullable Prompter prompter;
    private @Nullable ImplicitTables implicitTables;

    /**
     * Creates a session without a shared database.
     *
     * @param clock the wall clock that commands use, such as for expiry times and prompt deadlines
     */
    public CliSession(Streams streams, InstantSource clock) {
        this.streams = streams;
        this.clock = clock;
        this.out = new Output(streams.out(), cancellation);
        this.messages = new ErrorOutput(streams);
    }

    @Override
    public Streams streams() {
        return streams;
    }

    public InstantSource clock() {
        return clock;
    }

    @Override
    public Output out() {
        return out;
    }

    @Override
    public ErrorOutput messages() {
        return messages;
    }

    /** Returns whether standard output is coloured or plain. */
    @Override
    public Style style() {
        return style;
    }

    @Override
    public boolean forSpreadsheet() {
        return forSpreadsheet;
    }

    /**
     * Records whether the running command writes CSV for a spreadsheet. Each command calls this when it chooses its
     * format.
     */
    void forSpreadsheet(boolean wanted) {
        forSpreadsheet = wanted;
    }

    /**
     * Returns the database that all commands share in interactive mode or {@code tx run}, or null if each command opens
     * its own.
     */
    @Nullable
    public DatabaseProvider shared() {
        return shared;
    }

    /** Makes subsequent commands use the given database. With null, each command opens its own again. */
    public void share(@Nullable DatabaseProvider source) {
        shared = source;
    }

    /**
     * Returns the line editor that reads answers to confirmation prompts, or null unless this is interactive mode on a
     * terminal.
     */
    public Confirmation.@Nullable Prompter prompter() {
        return prompter;
    }

    /** Sets the line editor that reads answers to confirmation prompts; null to read them from standard input. */
    public void prompter(Confirmation.@Nullable Prompter editor) {
        prompter = editor;
    }

    /** Returns the session's tracker of tables that writes create implicitly. */
    public ImplicitTables implicitTables() {
        if (implicitTables == null) {
            implicitTables = new ImplicitTables(this);
        }
        return implicitTables;
    }

    /**
     * Returns the table for commands that do not name one. Outside interactive mode it is always the table
     * {@code default}.
     */
    public TableName table() {
        return table;
    }

    /** Sets the table for commands that do not name one. */
    public void use(TableName chosen) {
        table = chosen;
    }

    /** Returns the signal through which Ctrl-C cancels the running command in interactive mode. */
    @Override
    public Cancellation cancellation() {
        return cancellation;
    }

    /**
     * Returns the output format chosen for the whole session, such as with {@code \output}, or null if there is none.
     */
    @Nullable
    public OutputFormat format() {
        return format;
    }

    /** Sets the output format for the whole session; null restores each command's default. */
    public void format(@Nullable OutputFormat chosen) {
        format = chosen;
    }

    /**
     * Returns the index of the argument that the parser last rejected. It is the number of arguments if one was
     * missing, and -1 if no single argument was at fault.
     */
    public int refusedArgument() {
        return rejectedArgumentIndex;
    }

    /** Records the index of the argument that the parser rejected; -1 for none. */
    public void refusedArgument(int argument) {
        rejectedArgumentIndex = argument;
    }

    /**
     * Decides whether standard output and standard error are coloured. With {@code auto}, a stream is coloured if it is
     * a terminal, unless {@code NO_COLOR} is set or {@code TERM} is {@code dumb}.
     *
     * @param given the value of {@code --color}. If null, the choice of the session's first command applies, or else
     *     {@code BLOCKDB_COLOR}, or else {@code auto}
     */
    public void chooseStyle(@Nullable Colour given) {
        Colour chosen =
                given != null ? given : colour != null ? colour : Colour.named(streams.variable("BLOCKDB_COLOR"));
        if (colour == null) {
            colour = chosen;
        }
        boolean wanted = streams.variable("NO_COLOR").isEmpty()
                && !streams.variable("TERM").equals("dumb");
        style = chosen.style(wanted && streams.outIsTerminal());
        messages.style(chosen.style(wanted && streams.errIsTerminal()));
    }
}
