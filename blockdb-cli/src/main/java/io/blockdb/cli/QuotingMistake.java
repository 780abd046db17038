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
        for (int i = 0; i < begins.size(); i++) {
            int end =
                    i + 1 < begins.size() ? begins.get(i + 1) : statement.text().length();
            String typed = statement.text().substring(begins.get(i), end).replaceFirst("(\\s|\\\\\n)+\\z", "");
            if (losesCharacters(typed)) {
                warnings.add(Text.printable(
                        typed + " is read as " + statement.words().get(i)
                                + ", as in a shell. To keep its quotes and backslashes, write " + singleQuoted(typed)));
            }
        }
        return warnings;
    }

    /**
     * Returns whether a word has an unquoted backslash before a letter or digit, or opens a quote inside JSON. JSON
     * begins at a bracket that is unquoted, as in {@code {"a":1}}, or in double quotes, as in {@code "{"a":1}"}.
     */
    private static boolean losesCharacters(String typed) {
        char quote = 0;
        boolean inBareJson = false;
        boolean inDoubleQuotedJson = typed.startsWith("\"{") || typed.startsWith("\"[");
        for (int i = 0; i < typed.length(); i++) {
            char c = typed.charAt(i);
            if (c == '\\' && quote != '\'') {
                i++;
                if (quote == 0 && i < typed.length() && Character.isLetterOrDigit(typed.charAt(i))) {
                    return true;
                }
            } else if (quote != 0) {
                quote = c == quote ? 0 : quote;
            } else if (c == '"' || c == '\'') {
                if (inBareJson || (inDoubleQuotedJson && c == '"' && i > 0)) {
                    return true;
                }
                quote = c;
            } else if (c == '{' || c == '[') {
                inBareJson = true;
            }
        }
        return false;
    }

    private static String singleQuoted(String typed) {
        boolean enclosed = typed.matches("(?s)\"[{\\[].*\"");
        String literal = enclosed ? typed.substring(1, typed.length() - 1) : typed;
        return "'" + literal.replace("'", "'\\''") + "'";
    }
}
