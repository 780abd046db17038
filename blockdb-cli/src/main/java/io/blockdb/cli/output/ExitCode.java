package io.blockdb.cli.output;

import java.util.LinkedHashMap;
import java.util.Map;

/** The exit codes of the commands. Scripts depend on these numbers, so they never change. */
public final class ExitCode {
    /** The command succeeded. */
    public static final int DONE = 0;
    /**
     * The result is negative: something was not found, was rejected or is erased, or a check found corruption or
     * another problem.
     */
    public static final int NO = 1;
    /** The command was used wrongly; nothing was done. */
    public static final int USAGE = 2;
    /** The command failed: there was an I/O error, or the database is corrupt, in use or missing. */
    public static final int COULD_NOT = 3;

    /** The command was cancelled with Ctrl-C. The number is the shell convention of 128 plus SIGINT. */
    static final int INTERRUPTED = 130;

    private ExitCode() {}

    /** Returns each exit code with its description, in the form in which picocli prints them in every help text. */
    public static Map<String, String> descriptions() {
        Map<String, String> list = new LinkedHashMap<>();
        list.put("0", "done");
        list.put("1", "negative result: not found, rejected or erased; verify or doctor found a problem");
        list.put("2", "invalid usage or input; nothing was done");
        list.put("3", "failure: I/O error, or the database is corrupt, in use or missing");
        list.put("130", "interrupted by Ctrl-C");
        return list;
    }
}
