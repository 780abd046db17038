package io.blockdb.cli.options;

import io.blockdb.cli.output.Streams;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;

/** Asks the user before something that cannot be undone. */
public final class Confirmation {
    private Confirmation() {}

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
        StringBuilder answer = new StringBuilder();
        InputStream in = streams.in();
        for (int read = in.read(); read >= 0 && read != '\n'; read = in.read()) {
            answer.append((char) read);
        }
        return List.of("y", "yes").contains(answer.toString().strip().toLowerCase(Locale.ROOT));
    }
}
