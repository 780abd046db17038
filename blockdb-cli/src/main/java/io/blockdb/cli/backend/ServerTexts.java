package io.blockdb.cli.backend;

import java.util.regex.Pattern;

/**
 * The English texts by which the command line decides. Released command lines read them too, so a server never changes
 * these words. A new decision needs a code or a field instead.
 */
public final class ServerTexts {
    /** Begins the refusal to replace a key that the database still has. */
    public static final String NO_KEY_IS_LOST = "no key is lost";

    private ServerTexts() {}

    // ---- What every release says only in words

    /** Tells an absent key from an absent moment, which has the same code. */
    public static boolean saysKeyIsAbsent(Exception notFound) {
        return message(notFound).startsWith("Key ");
    }

    public static boolean saysNoKeyIsLost(Exception refusal) {
        return message(refusal).startsWith(NO_KEY_IS_LOST);
    }

    /** Whether a count has paused. The message then says how far it has come. */
    static boolean saysCountIsPending(Exception failure) {
        return Pattern.compile("is pending: \\d").matcher(message(failure)).find();
    }

    // ---- What only an older server says

    /** A server of 0.3.0 can only rotate its key in one step. */
    public static boolean saysPrepareIsUnknown(Exception refusal) {
        return message(refusal).contains("unknown field 'prepare'");
    }

    /** A server of 0.4.0 cannot leave out the bookkeeping. */
    public static boolean saysHideBookkeepingIsUnknown(Exception refusal) {
        return message(refusal).contains("hide_bookkeeping");
    }

    /** A server of 0.4.0 lets nobody choose the version of an evidence file. */
    public static boolean saysVersionIsUnknown(Exception refusal) {
        return message(refusal).contains("unknown query parameter 'version'");
    }

    private static String message(Exception failure) {
        return String.valueOf(failure.getMessage());
    }
}
