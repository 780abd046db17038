package io.blockdb.server.grpc;

import io.blockdb.server.security.Sources;
import java.util.concurrent.Executor;

/** What the calls of one connection share. */
final class Line {
    /** Runs their short tasks, one at a time and in order. It must never wait. */
    final Executor lane;

    /** The client's address. */
    final String source;

    /** The same, as the limits count it. */
    final String address;

    /** Bytes of messages that Jetty has yet to write. Only for the lane. */
    long unsent;

    Line(Executor lane, String source) {
        this.lane = lane;
        this.source = source;
        this.address = Sources.of(source);
    }
}
