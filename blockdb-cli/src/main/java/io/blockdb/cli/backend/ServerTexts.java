package io.blockdb.cli.backend;

import java.util.regex.Pattern;

/**
 * Recognises server errors that the command line can identify only by their English message. Released command lines
 * match these messages too, so servers must never change them. New cases must use an error code or a field instead.
 */
public final class ServerTexts {
    /**
     * The start of the error message that rejects replacing a lost signing key, because the database still has that
     * key.
     */
    public static final String NO_KEY_IS_LOST = "no key is lost";

    private ServerTexts() {}

    // ---- Errors that all releases identify only by their message

    /**
     * Returns whether a NOT_FOUND error means that the key is absent. A snapshot that does not exist has the same error
     * code.
     */
    public static boolean saysKeyIsAbsent(Exception notFound) {
        return message(notFound).startsWith("Key ");
    }

    public static boolean saysNoKeyIsLost(Exception rejection) {
        return message(rejection).startsWith(NO_KEY_IS_LOST);
    }

    /**
     * Returns whether an error says that the server has not finished counting entries, and will continue the count on a
     * retry. Such a message includes the count's progress.
     */
    static boolean saysCountIsPending(Exception failure) {
        return Pattern.compile("is pending: \\d").matcher(message(failure)).find();
    }

    /** Returns whether a state proof was rejected because the table is not proved or does not exist. */
    public static boolean saysTableIsNotProved(Exception rejection) {
        return message(rejection).contains("' is not proved; an admin");
    }

    // ---- Errors that only older servers return

    /**
     * Returns whether the server rejected a request to prepare a signing key. Release 0.3.0 can only rotate its key in
     * one step.
     */
    public static boolean saysPrepareIsUnknown(Exception rejection) {
        return message(rejection).contains("unknown field 'prepare'");
    }

    /**
     * Returns whether the server rejected the parameter {@code hide_bookkeeping}. Release 0.4.0 cannot hide the
     * connector's routine entries.
     */
    public static boolean saysHideBookkeepingIsUnknown(Exception rejection) {
        return message(rejection).contains("hide_bookkeeping");
    }

    /**
     * Returns whether the server rejected the parameter {@code version}. Release 0.4.0 offers no choice of evidence
     * file version.
     */
    public static boolean saysVersionIsUnknown(Exception rejection) {
        return message(rejection).contains("unknown query parameter 'version'");
    }

    private static String message(Exception failure) {
        return String.valueOf(failure.getMessage());
    }
}
