package io.blockdb.server;

import java.util.LinkedHashMap;
import java.util.Map;

/** The exit codes of the server process. They match those of {@code blockdb-cli}, and never change. */
final class ServerExitCode {
    /** Success: the output was printed, or the server was stopped normally. */
    static final int DONE = 0;
    /** Invalid arguments or settings; nothing was started. */
    static final int USAGE = 2;
    /**
     * Failure: an I/O error, corruption, a database in use, an unavailable address, or a failed final backup upload.
     */
    static final int COULD_NOT = 3;

    private ServerExitCode() {}

    /** Returns the description of each exit code, for the help text. */
    static Map<String, String> descriptions() {
        Map<String, String> list = new LinkedHashMap<>();
        list.put("0", "success, or graceful shutdown");
        list.put("2", "invalid arguments or configuration; nothing was started");
        list.put(
                "3",
                "failure: I/O error, corruption, database in use, address unavailable, or final backup upload failed");
        return list;
    }
}
