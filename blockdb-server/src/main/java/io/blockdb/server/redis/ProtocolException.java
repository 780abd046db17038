package io.blockdb.server.redis;

/**
 * What a client sends is not the Redis protocol, or exceeds a limit of it. The connection is closed after the reply.
 */
final class ProtocolException extends Exception {
    private static final long serialVersionUID = 1L;

    ProtocolException(String message) {
        super("ERR Protocol error: " + message, null, false, false);
    }
}
