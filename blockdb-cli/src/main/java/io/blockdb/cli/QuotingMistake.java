package io.blockdb.cli;

import io.blockdb.text.Text;
import java.util.ArrayList;
import java.util.List;

/**
 * Detects words of a statement that lose characters to shell quoting by mistake: the quotes in unquoted JSON, and the
 * backslashes in an unquoted Windows path or regular expression.
 *
 * <p>Such words only cause a warning. The parsing itself must not change, because scripts rely on it.
 */
final class QuotingMistake {
    private QuotingMistake() {}

    /**
     * Returns a warning for each word that loses quotes or backslashes by mistake, with the quoting that would preserve
     * them. Usually the list is empty.
     */
    static List<String> warnings(ShellWords.Statement statement) {
        List<String> warnings = new ArrayList<>();
        List<Integer> begins = statement.begins();
        for (int first = 0; first < begins.size(); first++) {
            int last = first;
            if (losesCharacters(typed(statement, first, last))) {
                // Unquoted blanks split JSON into several words. The advice must cover them all.
                while (last + 1 < begins.size() && hasOpenBracket(typed(statement, first, last))) {
                    last++;
                }
                String typed = typed(statement, first, last);
                String parsed = String.join(" ", statement.words().subList(first, last + 1));
                warnings.add(Text.printable(typed + " is read as " + parsed
                        + ", as in a shell. To keep its quotes and backslashes, write " + singleQuoted(typed)));
            }
            first = last;
        }
        return warnings;
    }

    /** Returns the text of the words {@code first} to {@code last}, inclusive, as the user typed it. */
    private static String typed(ShellWords.Statement statement, int first, int last) {
        List<Integer> begins = statement.begins();
        int end = last + 1 < begins.size()
                ? begins.get(last + 1)
                : statement.text().length();
        return statement.text().substring(begins.get(first), end).replaceFirst("(\\s|\\\\\n)+\\z", "");
    }

    private static boolean hasOpenBracket(String typed) {
        return typed.chars().filter(c -> c == '{' || c == '[').count()
                > typed.chars().filter(c -> c == '}' || c == ']').count();
    }

    /**
     * Returns whether a word has one of these mistakes.
     *
     * <ul>
     *   <li>An unquoted backslash before a letter or digit, as in {@code C:\temp}.
     *   <li>Double quotes around both single and doubled backslashes, as in {@code "\\host\share"}.
     *   <li>A quote inside JSON that is unquoted or in double quotes, as in {@code {"a":1}} and {@code "{"a":1}"}.
     *   <li>An apostrophe inside JSON in single quotes, as in {@code '["O'Hara","D'Arcy"]'}.
     * </ul>
     */
    private static boolean losesCharacters(String typed) {
        char quote = 0;
        char quoteAroundJson = typed.matches("(?s)[\"'][{\\[].*") ? typed.charAt(0) : 0;
        boolean inBareJson = false;
        boolean keptBackslash = false;
        boolean halvedBackslashes = false;
        for (int i = 0; i < typed.length(); i++) {
            char c = typed.charAt(i);
            char next = i + 1 < typed.length() ? typed.charAt(i + 1) : 0;
            if (c == '\\' && quote != '\'') {
                i++;
                if (quote == 0 && Character.isLetterOrDigit(next)) {
                    return true;
                }
                keptBackslash |= quote == '"' && Character.isLetterOrDigit(next);
                halvedBackslashes |= quote == '"' && next == '\\';
            } else if (quote != 0) {
                if (c == '\'' && quote == '\'' && quoteAroundJson == '\'' && Character.isLetter(next)) {
                    return true;
                }
                quote = c == quote ? 0 : quote;
            } else if (c == '"' || c == '\'') {
                if (inBareJson || (quoteAroundJson == '"' && c == '"' && i > 0)) {
                    return true;
                }
                quote = c;
            } else if (c == '{' || c == '[') {
                inBareJson = true;
            }
        }
        return keptBackslash && halvedBackslashes;
    }

    /** Returns the spelling that preserves a text, without the quotes that the user put around it. */
    private static String singleQuoted(String typed) {
        boolean enclosed = typed.matches("(?s)\".*\"|'.*'");
        String literal = enclosed ? typed.substring(1, typed.length() - 1) : typed;
        return "'" + literal.replace("'", "'\\''") + "'";
    }
}
