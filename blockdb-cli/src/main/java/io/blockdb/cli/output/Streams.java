package io.blockdb.cli.output;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;

/**
 * The standard streams and the environment of a process.
 *
 * @param in standard input
 * @param out standard output, unbuffered
 * @param err standard error, unbuffered
 * @param terminals the file descriptor numbers of the streams that are terminals, such as {@code 012} for all three
 * @param environment the environment variables
 */
public record Streams(
        InputStream in, OutputStream out, OutputStream err, String terminals, Map<String, String> environment) {
    public boolean inIsTerminal() {
        return terminals.contains("0");
    }

    public boolean outIsTerminal() {
        return terminals.contains("1");
    }

    public boolean errIsTerminal() {
        return terminals.contains("2");
    }

    /** Returns the value of an environment variable, or an empty string if it is not set. */
    public String variable(String name) {
        return environment.getOrDefault(name, "");
    }
}
