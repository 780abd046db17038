package io.blockdb.cli.auth;

import io.blockdb.base.Utf8;
import io.blockdb.cli.options.CliSession;
import io.blockdb.text.UsageException;
import java.io.Console;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The mixin that reads a password: from a file, from a terminal without echo, or from standard input. A password is
 * never accepted as an argument.
 */
final class PasswordOption {
    private static final int BYTES_MAX = 8192;

    @Option(names = "--password-file", paramLabel = "FILE", description = "Read the password from a single-line file.")
    private @Nullable Path file;

    /**
     * Reads the password. The caller must overwrite the array after use.
     *
     * @throws UsageException if no password can be read, or the input is not a single line of text
     */
    char[] read(CliSession session) throws IOException {
        if (file != null) {
            try (InputStream in = new FileInputStream(file.toString())) {
                return line(in, "the content of " + file);
            }
        }
        if (session.streams().inIsTerminal()) {
            return ask();
        }
        if (session.shared() != null) {
            throw new UsageException("in a session a password cannot be read from standard input; use --password-file");
        }
        return line(session.streams().in(), "standard input");
    }

    /**
     * Prompts twice for the password, without echo. The null check is for older JVMs, whose {@code System.console()}
     * returns null if they do not recognise the terminal.
     */
    @SuppressWarnings("SystemConsoleNull")
    private static char[] ask() {
        Console console = System.console();
        if (console == null) {
            throw new UsageException("this terminal cannot hide what is typed; use --password-file");
        }
        char[] first = console.readPassword("New password: ");
        char[] again = first == null ? null : console.readPassword("Repeat the password: ");
        if (first == null || again == null) {
            throw new UsageException("no password was given");
        }
        boolean same = Arrays.equals(first, again);
        Arrays.fill(again, '\0');
        if (!same) {
            Arrays.fill(first, '\0');
            throw new UsageException("the two passwords are different; nothing was changed");
        }
        return first;
    }

    private static char[] line(InputStream in, String what) throws IOException {
        byte[] bytes = in.readNBytes(BYTES_MAX + 1);
        if (bytes.length > BYTES_MAX) {
            throw new UsageException(what + " is too long for a password");
        }
        int length = bytes.length;
        length -= length > 0 && bytes[length - 1] == '\n' ? 1 : 0;
        length -= length > 0 && bytes[length - 1] == '\r' ? 1 : 0;
        String text = Utf8.decode(bytes, 0, length);
        Arrays.fill(bytes, (byte) 0);
        if (text == null) {
            throw new UsageException(what + " is not valid UTF-8");
        }
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new UsageException(what + " has more than one line, or control characters");
        }
        return text.toCharArray();
    }
}
