package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.List;

/**
 * The tokeniser for query conditions and field lists. It consumes a string from left to right.
 *
 * <p>Threading: not thread-safe.
 */
final class QueryTokenizer {
    private static final int FOUND_SHOWN = 20;

    /**
     * The maximum number of field names and list values in one string, which bounds a query's memory. An index
     * definition is too short to reach it.
     */
    private static final int NAMES_MAX = 2048;

    private final String text;
    private int at;
    private int names;

    QueryTokenizer(String text) {
        this.text = text;
        skipSpace();
    }

    boolean atEnd() {
        return at == text.length();
    }

    /** Returns the number of characters consumed so far. */
    int position() {
        return at;
    }

    void expectEnd(String otherwise) {
        if (!atEnd()) {
            throw expected(otherwise);
        }
    }

    /** Consumes the given operator or keyword if it comes next, ignoring case. Returns whether it did. */
    boolean take(String word) {
        int end = at + word.length();
        boolean matches = text.regionMatches(true, at, word, 0, word.length());
        if (matches
                && Character.isLetter(word.charAt(0))
                && end < text.length()
                && Field.isPlain(text.codePointAt(end))) {
            return false;
        }
        if (matches) {
            at = end;
            skipSpace();
        }
        return matches;
    }

    void expect(String symbol, String what) {
        if (!take(symbol)) {
            throw expected(what);
        }
    }

    /** Consumes a keyword like {@link #take}, unless the following operator shows that the word is a field name. */
    boolean takeUnlessField(String word) {
        int begin = at;
        if (take(word) && (atEnd() || "=<>!.:".indexOf(text.charAt(at)) < 0) && !take("starts with")) {
            return true;
        }
        at = begin;
        return false;
    }

    IllegalArgumentException expected(String what) {
        String rest = text.substring(at);
        String found = rest.isEmpty()
                ? "the end"
                : "'" + (rest.length() > FOUND_SHOWN ? rest.substring(0, FOUND_SHOWN) + "…" : rest) + "'";
        return new IllegalArgumentException(
                "'" + text + "': expected " + what + " at character " + (at + 1) + ", found " + found);
    }

    Field field() {
        List<String> path = new ArrayList<>();
        do {
            path.add(name());
        } while (next('.'));
        Field.Conversion as = Field.Conversion.at(text, at);
        at += as.suffix().length();
        skipSpace();
        return new Field(path, as);
    }

    private boolean next(char symbol) {
        boolean matches = at < text.length() && text.charAt(at) == symbol;
        at += matches ? 1 : 0;
        return matches;
    }

    /** Counts one field name or list value against {@link #NAMES_MAX}, and throws if that is exceeded. */
    void countName() {
        if (++names > NAMES_MAX) {
            throw new IllegalArgumentException("expected at most " + NAMES_MAX
                    + " names of fields and values of lists, found more at character " + (at + 1));
        }
    }

    private String name() {
        countName();
        if (isQuoted()) {
            return quoted();
        }
        int begin = at;
        while (at < text.length() && Field.isPlain(text.codePointAt(at))) {
            at += Character.charCount(text.codePointAt(at));
        }
        if (at == begin) {
            throw expected("the name of a field (in quotes if it has special characters)");
        }
        return text.substring(begin, at);
    }

    /** Returns whether a string in single or double quotes comes next. */
    boolean isQuoted() {
        return at < text.length() && (text.charAt(at) == '\'' || text.charAt(at) == '"');
    }

    /**
     * Consumes the quoted string that comes next, and returns its content. A doubled quote character stands for a
     * single one.
     */
    String quoted() {
        char quote = text.charAt(at);
        StringBuilder content = new StringBuilder();
        int from = at + 1;
        for (; ; ) {
            int end = text.indexOf(quote, from);
            if (end < 0) {
                throw expected("a closing " + quote + " for the text");
            }
            content.append(text, from, end);
            at = end + 1;
            if (!next(quote)) {
                return content.toString();
            }
            content.append(quote);
            from = at;
        }
    }

    /** Consumes and returns the characters up to the next white space, comma or closing parenthesis. */
    String word() {
        int begin = at;
        while (at < text.length() && !Character.isWhitespace(text.charAt(at)) && ",)".indexOf(text.charAt(at)) < 0) {
            at++;
        }
        return text.substring(begin, at);
    }

    /** Pushes back the word that was just consumed, so that an error message points at it. */
    void back(String word) {
        at -= word.length();
    }

    void skipSpace() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
    }
}
