package io.blockdb.client.rows;

import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Guesses from their names which SQL columns hold secrets. This heuristic is only a reminder for the user, and
 * recognises only common English names.
 */
public final class SecretNames {

    private static final Pattern COLUMN = Pattern.compile(".*(password|passwd|passphrase|secret|credential).*"
            + "|(.*_)?(pw|pwd|pass|pin|salt|otp|totp|ssn|cvv|cvc|jwt|(api|private|access|session|auth|signing|encryption)_?key"
            + "|[a-z]*token|session_?(id|data)|card_?(number|no)|(recovery|backup)_codes?)(_(hash|digest))?");

    /**
     * Matches names that look secret but are not, mostly metadata about a secret, such as {@code password_changed_at}.
     */
    private static final Pattern NOT_SECRET =
            Pattern.compile("(is|has)_.*|.*_(at|on|date|time|count|required)|.*secretar.*");

    /** Matches names that often hold a one-time credential, but too often something else to be omitted unasked. */
    private static final Pattern DOUBTFUL = Pattern.compile("(.*_)?(reset|activation|verification|verify|confirmation"
            + "|confirm|invite|invitation|recovery|unlock|unsubscribe|remember|refresh|login|security|license|licence"
            + "|mfa|auth|access)_?(key|code|hash|digest|nonce|answer)");

    /** Matches the names of session and token tables, whose primary key is often itself a bearer credential. */
    private static final Pattern TABLE = Pattern.compile(".*(session|token)s?");

    private SecretNames() {}

    /**
     * Returns whether a table's name suggests that its primary key is a secret. Callers skip this check for integer
     * keys, which are too easy to guess to be secrets.
     */
    public static boolean suggestsSecretKey(String table) {
        return TABLE.matcher(snakeCase(table)).matches();
    }

    /** Returns whether a column's name suggests that it holds a secret, such as a password or token. */
    public static boolean suggestsSecret(String name) {
        return COLUMN.matcher(snakeCase(name)).matches()
                && !NOT_SECRET.matcher(snakeCase(name)).matches();
    }

    /** Returns whether a column's name, such as {@code reset_key}, deserves a warning if the column is recorded. */
    public static boolean mayBeSecret(String name) {
        return DOUBTFUL.matcher(snakeCase(name)).matches();
    }

    /** Converts a name to snake case, so that {@code apiKey} and {@code API key} both become {@code api_key}. */
    private static String snakeCase(String name) {
        return name.replaceAll("(?<=[a-z])(?=[A-Z])|[^A-Za-z0-9]+", "_").toLowerCase(Locale.ROOT);
    }
}
