package io.blockdb.imports.rows;

import java.io.IOException;
import java.io.InputStream;

/**
 * A callback that inspects a file's content during a pass that is made anyway, such as hashing the file or validating
 * its encoding.
 */
@FunctionalInterface
public interface ContentCheck {
    /** Inspects the content, and throws if it is invalid. The method may return before the end of the stream. */
    void read(InputStream file) throws IOException;
}
