package io.blockdb.cli.options;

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

/** Asks the user before something that cannot be undone. */
public final class Confirmation {
    /** The message after the user has declined a write. */
    public static final String CANCELLED = "cancelled: nothing was written";

    /** A program may run the command on a pseudo-terminal, and must not wait for ever. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final long POLL_NANOS = 50_000_000;
    private static final int ANSWER_BYTES_MAX = "yes\n".length();

    /** Reads answers in interactive mode, where the line editor owns the terminal. */
    public interface Prompter {
        /** Shows a prompt and returns the answer, or null if there is none by the deadline. */
        @Nullable
        String answer(String prompt, Instant deadline) throws IOException;
    }

    private Confirmation() {}

    /**
     * Whether {@link #askOrContinue} can be used: standard input and output are terminals, and no script is running.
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
        Instant deadline = session.clock().instant().plus(PATIENCE);
        Prompter prompter = session.prompter();
        String answer = prompter == null ? answer(session, prompt, deadline) : prompter.answer(prompt, deadline);
        if (answer == null) {
            show(session, "\nNo answer: continuing.\n");
        }
        return answer == null || isYes(answer);
    }

    /**
     * It polls, because a blocked read could not be abandoned, and would stop a background job. End of input is not an
     * answer: a script that runs the command on a pseudo-terminal sends it when its own input is closed.
     */
    private static @Nullable String answer(CliSession session, String prompt, Instant deadline) throws IOException {
        InputStream in = session.streams().in();
        // A script has sent its next command already. That belongs to the shell, and a terminal cannot take back what
        // was read.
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

    /** Prints to the terminal, also if standard error is redirected. */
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

    /** Whether a person sees the messages and types the input. */
    public static boolean isOnTerminal(CliSession session) {
        return session.streams().inIsTerminal() && session.streams().errIsTerminal();
    }

    /**
     * Asks a question, and returns whether the answer is yes.
     *
     * @param effect what the command would do, for the error message
     * @throws UsageException if nobody can be asked
     */
    public static boolean ask(CliSession session, String question, String effect) throws IOException {
        Streams streams = session.streams();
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
