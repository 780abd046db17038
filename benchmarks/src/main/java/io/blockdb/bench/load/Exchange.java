package io.blockdb.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The protocol of one connection. It does only what the comparison needs, so that the load
 * takes little processor time from the servers.
 */
interface Exchange {
    /** What has arrived so far. */
    enum Answer {
        INCOMPLETE,
        OK,
        REFUSED
    }

    /** Appends the next request. */
    void request(ByteBuffer out, Entries entries);

    /** Takes what is complete of the next answer, and appends what the protocol wants in return. */
    Answer take(ByteBuffer in, ByteBuffer out) throws IOException;
}
