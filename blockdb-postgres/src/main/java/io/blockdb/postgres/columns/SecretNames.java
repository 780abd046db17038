package io.blockdb.postgres.columns;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Guesses from their names which columns hold secrets. It is a reminder, and finds only the usual English names. */
public final class SecretNames {

    private static final Pattern COLUMN = Pattern.compile(".*(password|passwd|passphrase|secret|credential).*"
            + "|(.*_)?(pw|pwd|pass|pin|salt|otp|totp|ssn|cvv|cvc|jwt|(api|private|access|session|auth|signing|encryption)_?key"
            + "|[a-z]*token|session_?(id|data)|card_?(number|no)|(recovery|backup)_codes?)(_(hash|digest))?");

    /** Facts about a secret, such as {@code password_changed_at}, are no secrets. */
    private static final Pattern ABOUT =
            Pattern.compile("(is|has)_.*|.*_(at|on|date|time|count|required)|.*secretar.*");

    /** In these tables, the key itself often lets its bearer in. */
    private static final Pattern TABLE = Pattern.compile(".*(session|token)s?");

    private SecretNames() {}

    /**
     * The names of the columns that a choice records although they suggest a secret.
     *
     * @param serial whether the key has only integers, which are too easy to guess for a secret
     */
    public static List<String> in(
            String table, List<SourceColumn> columns, List<String> key, boolean serial, ColumnChoice choice) {
        boolean secretKey = !serial && TABLE.matcher(words(table)).matches();
        return columns.stream()
                .filter(column -> !choice.hides(column))
                .map(SourceColumn::name)
                .filter(name -> key.contains(name)
                        ? !choice.hashesKeys() && (secretKey || suggestsSecret(name))
                        : suggestsSecret(name))
                .toList();
    }

    public static boolean suggestsSecret(String name) {
        return COLUMN.matcher(words(name)).matches()
                && !ABOUT.matcher(words(name)).matches();
    }

    /** Turns {@code apiKey} and {@code API key} into {@code api_key}. */
    private static String words(String name) {
        return name.replaceAll("(?<=[a-z])(?=[A-Z])|[^A-Za-z0-9]+", "_").toLowerCase(Locale.ROOT);
    }
}
