package io.blockdb.postgres;

import java.util.List;

/**
 * The result of a check, for the caller to print. Its texts quote names and keys as they are, with any control
 * characters.
 */
public interface Report {
    boolean passed();

    /** The verdict, in one line. */
    String summary();

    /** The findings, and what was not checked. */
    List<String> details();
}
