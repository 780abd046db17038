package io.blockdb.server;

import java.util.LinkedHashMap;
import java.util.Map;

/** The exit codes of the process. They match those of the command line, and never change. */
final class ServerExitCode {
    /** Success: the output was printed, or the server was stopped normally. */
    static final int DONE = 0;
    /** Wrong usage or settings; nothing was started. */
    static final int USAGE = 2;
    /**
     * Failure: an I/O error, corruption, a database in use, an unavailable address, or a failed final backup upload.
     */
    static final int COULD_NOT = 3;

    private ServerExitCode() {}

    /** The descriptions for the help text. */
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
