package io.blockdb.cli.output;

/** A command's access to the user: the output streams, their style, and cancellation by Ctrl-C. */
public interface Console {
    /** Returns the standard streams and the environment of the process. */
    Streams streams();

    /** Returns standard output, which is for results only. */
    Output out();

    /** Returns standard error, which is for errors, warnings, notes and progress. */
    ErrorOutput messages();

    /** Returns whether standard output is coloured or plain. */
    Style style();

    /** Returns whether the running command writes CSV for a spreadsheet ({@code --for-spreadsheet}). */
    boolean forSpreadsheet();

    /** Returns the signal that a command checks to detect Ctrl-C. */
    Cancellation cancellation();
}
