package io.blockdb.postgres;

import java.io.IOException;

/** How long work reaches its user, and how the user ends it. */
public interface Reporter {
    void note(String message);

    void warning(String message);

    /** Whether it is time for a new status line. */
    boolean isStatusDue();

    void showStatus(String detail);

    void showStatus(long done, long total, String detail);

    /** The text of a failure, with the advice that fits the caller's options. */
    String describe(IOException failure);

    /** Throws an unchecked exception if the user has cancelled the work. */
    void checkCancelled();

    /** Waits, and throws like {@link #checkCancelled}. */
    void pause(long nanos);
}
