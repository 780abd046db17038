package io.blockdb.server.redis;

/** Rejects a Redis command. The message is the complete error reply, which begins with a code such as {@code ERR}. */
final class CommandException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    static final String NOT_AN_INTEGER = "ERR value is not an integer or out of range";

    CommandException(String reply) {
        super(reply, null, false, false);
    }

    static CommandException syntax() {
        return new CommandException("ERR syntax error");
    }
}
