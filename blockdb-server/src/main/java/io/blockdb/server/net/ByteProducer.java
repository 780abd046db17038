package io.blockdb.server.net;

import java.io.IOException;
import java.io.OutputStream;

/** Bytes that may be too many for one array, such as the JSON of a proof. */
@FunctionalInterface
public interface ByteProducer {
    /** Writes all bytes. */
    void writeTo(OutputStream out) throws IOException;
}
