package io.blockdb.server.redis;

/**
 * Signals that a client's input violates the Redis protocol or exceeds one of its limits. The message is sent as an
 * error reply, and the connection is then closed.
 */
final class ProtocolException extends Exception {
    private static final long serialVersionUID = 1L;

    ProtocolException(String message) {
        super("ERR Protocol error: " + message, null, false, false);
    }
}
