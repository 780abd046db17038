package io.blockdb.postgres;

import java.util.List;

/**
 * The result of a consistency or status check, for the caller to print. Its strings contain names and keys verbatim, so
 * they may contain control characters.
 */
public interface Report {
    boolean passed();

    /** Returns the overall result in one line. */
    String summary();

    /** Returns one line for each finding, and for each thing that was not checked. */
    List<String> details();
}
