package io.blockdb.imports.rows;

import java.io.IOException;
import java.io.InputStream;

/** Looks at the bytes of a file while they are read for another purpose. It may stop before the end. */
@FunctionalInterface
public interface ContentCheck {
    /** Reads as much as it needs. */
    void read(InputStream file) throws IOException;
}
