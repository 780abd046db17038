package io.blockdb.cli.options;

import io.blockdb.cli.backend.TransactionDatabaseProvider;
import io.blockdb.cli.output.Streams;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Asks the user to confirm an action that cannot be undone. */
public final class Confirmation {
    /** The message after the user has declined a write. */
    public static final String CANCELLED = "cancelled: nothing was written";

    /**
     * How long {@link #askOrContinue} and the line editor wait for an answer. There is a limit because a program may
     * run the command on a pseudo-terminal, and must not hang.
     */
    private static final Duration ANSWER_TIMEOUT = Duration.ofMinutes(1);

    private static final long POLL_NANOS = 50_000_000;
    private static final int ANSWER_BYTES_MAX = "yes\n".length();

    /** Reads answers to confirmation prompts in interactive mode, where the line editor owns the terminal. */
    public interface Prompter {
        /** Shows a prompt and returns the answer, or null if there is none by the deadline. */
        @Nullable
        String answer(String prompt, Instant deadline) throws IOException;
    }

    private Confirmation() {}

    /**
     * Returns whether {@link #askOrContinue} can be used: standard input and output are terminals, and no script is
     * running.
     */
    public static boolean canAsk(CliSession session) {
        return session.shared() == null
                ? session.streams().inIsTerminal() && session.streams().outIsTerminal()
                : session.prompter() != null;
    }

    /** Shows warnings and asks a question. Returns true if the answer is yes, or if there is none within a minute. */
    public static boolean askOrContinue(CliSession session, List<String> warnings, String question) throws IOException {
        for (String warning : warnings) {
            show(session, "Warning: " + Text.printable(warning) + "\n");
        }
        String prompt = question + " (Enter or Ctrl-C cancels; continues after 60 s without an answer) [y/n] ";
        Instant deadline = session.clock().instant().plus(ANSWER_TIMEOUT);
        Prompter prompter = session.prompter();
        String answer = prompter == null ? answer(session, prompt, deadline) : prompter.answer(prompt, deadline);
        if (answer == null) {
            show(session, "\nNo answer: continuing.\n");
        }
        return answer == null || isYes(answer);
    }

    /**
     * Shows a prompt and reads the answer from standard input. Returns null if there is none by the deadline.
     *
     * <p>This method polls, because a blocking read could not be abandoned, and would suspend a background job. End of
     * input is not an answer: a script that runs the command on a pseudo-terminal sends end-of-file as soon as the
     * script's own input is closed.
     */
    private static @Nullable String answer(CliSession session, String prompt, Instant deadline) throws IOException {
        InputStream in = session.streams().in();
        // Pending input that is longer than any answer is a script's next command. Leave it for the shell, because
        // bytes read from a terminal cannot be put back.
        boolean commandIsWaiting = in.available() > ANSWER_BYTES_MAX;
        show(session, prompt);
        if (commandIsWaiting) {
            return null;
        }
        while (in.available() == 0) {
            if (!session.clock().instant().isBefore(deadline)) {
                return null;
            }
            session.cancellation().pause(POLL_NANOS);
        }
        return readLine(in);
    }

    /** Prints to the terminal: through standard error, or through standard output if standard error is redirected. */
    private static void show(CliSession session, String text) throws IOException {
        session.out().flush();
        if (session.streams().errIsTerminal()) {
            session.messages().stream().print(text);
            session.messages().stream().flush();
        } else {
            session.out().text(text);
            session.out().flush();
        }
    }

    /**
     * Returns whether standard input and standard error are both terminals, so that a person can see a prompt and
     * answer it.
     */
    public static boolean isOnTerminal(CliSession session) {
        return session.streams().inIsTerminal() && session.streams().errIsTerminal();
    }

    /**
     * Asks a question, and returns whether the answer is yes. Only in interactive mode does the question time out.
     *
     * @param effect what the command would do, for the error message
     * @throws UsageException if there is no terminal or no answer, or if a script is running or a transaction is open,
     *     which could time out during the prompt. The user must then pass {@code --yes}
     */
    public static boolean ask(CliSession session, String question, String effect) throws IOException {
        Streams streams = session.streams();
        Prompter prompter = session.prompter();
        if (prompter != null && !(session.shared() instanceof TransactionDatabaseProvider)) {
            session.out().flush();
            String answer = prompter.answer(
                    question + " [y/N] ", session.clock().instant().plus(ANSWER_TIMEOUT));
            if (answer != null) {
                return isYes(answer);
            }
            show(session, "\n");
        }
        if (!isOnTerminal(session) || session.shared() != null) {
            throw new UsageException(effect + ": confirm it with --yes");
        }
        session.out().flush();
        session.messages().stream().print(question + " [y/N] ");
        session.messages().stream().flush();
        return isYes(readLine(streams.in()));
    }

    private static String readLine(InputStream in) throws IOException {
        StringBuilder answer = new StringBuilder();
        for (int read = in.read(); read >= 0 && read != '\n'; read = in.read()) {
            answer.append((char) read);
        }
        return answer.toString();
    }

    private static boolean isYes(String answer) {
        return List.of("y", "yes").contains(answer.strip().toLowerCase(Locale.ROOT));
    }
}
