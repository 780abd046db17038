package io.blockdb.db;

import java.io.IOException;

/** Work that may append a block. {@link Engine#change} runs it. */
@FunctionalInterface
interface LedgerChange<T> {
    T run() throws IOException;
}
