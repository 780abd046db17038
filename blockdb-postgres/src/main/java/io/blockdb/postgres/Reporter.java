package io.blockdb.postgres;

import java.io.IOException;

/**
 * The user interface of a long-running command: it shows messages and a status line, and lets the user cancel the
 * command.
 */
public interface Reporter {
    void note(String message);

    void warning(String message);

    /** Returns whether it is time to update the status line. */
    boolean isStatusDue();

    void showStatus(String detail);

    void showStatus(long done, long total, String detail);

    /** Returns the error message for a failure, with advice that fits the command's options. */
    String describe(IOException failure);

    /** Throws an unchecked exception if the user has cancelled the work. */
    void checkCancelled();

    /** Sleeps for the given time. Throws like {@link #checkCancelled} if the user cancels the command. */
    void pause(long nanos);
}
