package io.blockdb.server.net;

import java.io.IOException;
import java.io.OutputStream;

/**
 * A source of bytes that writes itself to a stream, so that large output, such as the JSON of a proof, needs no single
 * array.
 */
@FunctionalInterface
public interface ByteProducer {
    void writeTo(OutputStream out) throws IOException;
}
