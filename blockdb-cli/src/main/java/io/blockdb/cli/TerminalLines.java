package io.blockdb.cli;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.StateDirectory;
import io.blockdb.cli.output.Streams;
import io.blockdb.io.Windows;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.EOFError;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.NonBlockingReader;
import org.jline.utils.Signals;
import org.jspecify.annotations.Nullable;

/**
 * Reads statements from a terminal, with line editing, history and completion. Only this class and
 * {@link WordCompleter} load JLine's line editor.
 *
 * <p>The history file is in the user's state directory ({@code XDG_STATE_HOME}). Only its owner can read it, because
 * statements contain values. A line that begins with a space is not saved.
 */
final class TerminalLines implements CommandLines, Confirmation.Prompter {
    private static final long POLL_MILLIS = 100;

    private final Terminal terminal;
    private final boolean dumb;
    private final LineReader reader;
    private final CliSession session;
    private final String prompt;
    private final String promptInTransaction;

    /**
     * A statement that was read while a confirmation prompt awaited its answer, and that runs next; null if there is
     * none.
     */
    private @Nullable String pending;

    /** Whether the input ended while a confirmation prompt awaited its answer. */
    private boolean ended;

    TerminalLines(CliSession session, DatabaseProvider source) throws IOException {
        this.session = session;
        this.terminal = TerminalBuilder.builder().name("blockdb-cli").build();
        // Make Ctrl-C cancel the running command. While a line is being typed, JLine's reader handles the signal
        // instead.
        terminal.handle(Terminal.Signal.INT, signal -> session.cancellation().request());
        this.dumb = terminal.getType().startsWith(Terminal.TYPE_DUMB);
        if (dumb) {
            // On a dumb terminal JLine does not handle signals, so Ctrl-C would end the process.
            Signals.register("INT", () -> terminal.raise(Terminal.Signal.INT));
        }
        LineReaderBuilder builder = LineReaderBuilder.builder()
                .terminal(terminal)
                .appName("blockdb-cli")
                .parser(new ShellParser())
                .completer(new WordCompleter(session, source))
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .option(LineReader.Option.INSERT_TAB, false)
                .variable(LineReader.SECONDARY_PROMPT_PATTERN, "       > ");
        Path history = historyFile(session.streams());
        if (history != null) {
            builder.variable(LineReader.HISTORY_FILE, history);
        }
        this.reader = builder.build();
        this.prompt = session.style().strong("blockdb>") + " ";
        this.promptInTransaction = session.style().strong("blockdb*>") + " ";
    }

    @Override
    public @Nullable String next() throws IOException {
        String line = pending;
        pending = null;
        while (line == null && !ended) {
            try {
                line = reader.readLine(
                        SessionTransaction.isOpen(session) ? promptInTransaction : prompt,
                        table(),
                        (Character) null,
                        null);
            } catch (UserInterruptException e) {
                line = null; // Ctrl-C cancels the line, not the session.
                if (dumb) {
                    terminal.writer().println();
                }
            } catch (EndOfFileException e) {
                return null;
            }
        }
        return line;
    }

    /**
     * Shows a confirmation prompt and returns the user's answer, or null if there is none by the deadline.
     *
     * <p>Input that arrived before the prompt appeared is assumed to come from a script, and counts as an answer only
     * if it is yes or no. Empty lines of such input are skipped. Any other line is kept as the next statement, and the
     * result is null. The result is also null if the script ends.
     */
    @Override
    public @Nullable String answer(String question, Instant deadline) throws IOException {
        while (true) {
            boolean typedAhead;
            Attributes before = terminal.enterRawMode();
            try {
                typedAhead = hasInput();
                terminal.writer().print(question);
                terminal.flush();
                if (!awaitInput(deadline)) {
                    return null;
                }
            } finally {
                terminal.setAttributes(before);
            }
            String line = readAnswer(question);
            if (!typedAhead) {
                return line == null ? "no" : line;
            }
            if (line != null && line.strip().matches("(?i)y|yes|n|no")) {
                return line;
            }
            if (line == null || !line.isBlank()) {
                pending = line;
                ended = line == null;
                return null;
            }
        }
    }

    private boolean awaitInput(Instant deadline) throws IOException {
        while (!hasInput()) {
            session.cancellation().check();
            if (!session.clock().instant().isBefore(deadline)) {
                return false;
            }
        }
        return true;
    }

    private boolean hasInput() throws IOException {
        return terminal.reader().peek(POLL_MILLIS) != NonBlockingReader.READ_EXPIRED;
    }

    /** Reads one line without adding it to the history. Returns "no" after Ctrl-C, and null at the end of the input. */
    private @Nullable String readAnswer(String question) {
        reader.setVariable(LineReader.DISABLE_HISTORY, true);
        try {
            // Return to the start of the line, so that JLine draws its prompt over the copy that is already shown.
            terminal.writer().print(dumb ? "" : "\r");
            return reader.readLine(dumb ? "" : question);
        } catch (UserInterruptException e) {
            return "no";
        } catch (EndOfFileException e) {
            return null;
        } finally {
            reader.setVariable(LineReader.DISABLE_HISTORY, false);
        }
    }

    /**
     * Returns the name of the current table, or null for the default table and on a dumb terminal. The name is shown at
     * the right end of the input line, because programs that drive a session rely on a fixed prompt.
     */
    private @Nullable String table() {
        TableName table = session.table();
        return dumb || table.equals(TableName.DEFAULT) ? null : Text.printable(table.toString());
    }

    @Override
    public String location() {
        return "";
    }

    @Override
    public void close() throws IOException {
        terminal.close();
    }

    /**
     * Returns the history file, and creates it if necessary. Returns null if the user has no state directory, or the
     * file cannot be created with private permissions.
     */
    private static @Nullable Path historyFile(Streams streams) {
        Path directory = StateDirectory.of(streams);
        if (directory == null) {
            return null;
        }
        Path file = directory.resolve("history");
        try {
            Files.createDirectories(directory);
            if (Windows.IS_HOST) {
                return file; // The file inherits the permissions of the user's profile.
            }
            if (!Files.exists(file)) {
                Files.createFile(
                        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            }
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
            return file;
        } catch (IOException | UnsupportedOperationException e) {
            return null; // Run the session without a history file rather than fail.
        }
    }

    /**
     * The JLine parser for statements. It requests more lines while a statement is incomplete, and splits an entered
     * statement with {@link ShellWords}.
     */
    private static final class ShellParser extends DefaultParser {
        @Override
        public ParsedLine parse(String line, int cursor, ParseContext context) {
            if (SessionCommand.is(line)) {
                // Split a meta-command at whitespace only, because its backslash is not an escape.
                List<String> words =
                        List.of(line.substring(0, cursor).stripLeading().split("\\s+", -1));
                return new Words(line, cursor, words);
            }
            if (context != ParseContext.ACCEPT_LINE) {
                return super.parse(line, cursor, context);
            }
            try {
                return new Words(line, cursor, ShellWords.split(line));
            } catch (ShellWords.IncompleteStatementException e) {
                throw new EOFError(-1, cursor, e.getMessage());
            }
        }
    }

    private record Words(String line, int cursor, List<String> words) implements CompletingParsedLine {
        @Override
        public String word() {
            return words.isEmpty() ? "" : words.get(words.size() - 1);
        }

        @Override
        public int wordCursor() {
            return word().length();
        }

        @Override
        public int wordIndex() {
            return Math.max(0, words.size() - 1);
        }

        @Override
        public CharSequence escape(CharSequence candidate, boolean complete) {
            return candidate;
        }

        @Override
        public int rawWordCursor() {
            return wordCursor();
        }

        @Override
        public int rawWordLength() {
            return word().length();
        }
    }
}
