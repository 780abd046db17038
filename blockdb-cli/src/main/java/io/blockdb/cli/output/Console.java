package io.blockdb.cli.output;

/** Where a command prints, and how its user stops it. */
public interface Console {
    /** The streams and the environment of the process. */
    Streams streams();

    /** Takes results. */
    Output out();

    /** Takes everything else. */
    ErrorOutput messages();

    /** Whether output has colors. */
    Style style();

    /** Whether the running command writes its CSV for a spreadsheet. */
    boolean forSpreadsheet();

    /** Tells whether the user has pressed Ctrl-C. */
    Cancellation cancellation();
}
