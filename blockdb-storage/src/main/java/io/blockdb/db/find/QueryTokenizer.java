package io.blockdb.db.find;

import java.util.ArrayList;
import java.util.List;

/**
 * Reads the text of a condition or of a list of fields from left to right.
 *
 * <p>Threading: one thread at a time.
 */
final class QueryTokenizer {
    private static final int FOUND_SHOWN = 20;

    /** The most names in a text. Bounds the memory of a search; the declaration of an index is too short for more. */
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

    /** How many characters were read. */
    int position() {
        return at;
    }

    void expectEnd(String otherwise) {
        if (!atEnd()) {
            throw expected(otherwise);
        }
    }

    /** Passes a sign or a word, if it is next. Upper and lower case are alike. */
    boolean take(String word) {
        int end = at + word.length();
        boolean there = text.regionMatches(true, at, word, 0, word.length());
        if (there
                && Character.isLetter(word.charAt(0))
                && end < text.length()
                && Field.isPlain(text.codePointAt(end))) {
            return false;
        }
        if (there) {
            at = end;
            skipSpace();
        }
        return there;
    }

    void expect(String sign, String what) {
        if (!take(sign)) {
            throw expected(what);
        }
    }

    /** As {@link #take}, unless what follows shows that the word is the name of a field. */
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
        Field.Conversion as = take(":number")
                ? Field.Conversion.NUMBER
                : take(":time") ? Field.Conversion.TIME : Field.Conversion.VALUE;
        skipSpace();
        return new Field(path, as);
    }

    private boolean next(char sign) {
        boolean there = at < text.length() && text.charAt(at) == sign;
        at += there ? 1 : 0;
        return there;
    }

    /** Counts a name, or a value of a list. */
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

    /** Whether a text in single or double quotes is next. */
    boolean isQuoted() {
        return at < text.length() && (text.charAt(at) == '\'' || text.charAt(at) == '"');
    }

    /** The text in quotes that is next. A doubled quote stands for one. */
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

    /** The characters up to the next space, comma or closing parenthesis. */
    String word() {
        int begin = at;
        while (at < text.length() && !Character.isWhitespace(text.charAt(at)) && ",)".indexOf(text.charAt(at)) < 0) {
            at++;
        }
        return text.substring(begin, at);
    }

    /** Goes back by the length of a word that was just read. */
    void back(String word) {
        at -= word.length();
    }

    void skipSpace() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
    }
}
