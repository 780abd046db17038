package io.blockdb.server.redis;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * A command that somebody types, for example with {@code nc}: words with spaces between them. A word in quotes may have
 * spaces, and in double quotes also escapes such as {@code \n} and {@code \x0a}.
 */
final class InlineCommandParser {
    private final byte[] source;
    private final int end;
    private int at;

    private InlineCommandParser(byte[] source, int from, int end) {
        this.source = source;
        this.at = from;
        this.end = end;
    }

    /**
     * The words of a line.
     *
     * @throws ProtocolException if a quote is not closed, or text follows it without a space
     */
    static byte[][] split(byte[] source, int from, int end) throws ProtocolException {
        return new InlineCommandParser(source, from, end).words();
    }

    private byte[][] words() throws ProtocolException {
        List<byte[]> words = new ArrayList<>();
        while (true) {
            while (at < end && isSpace(source[at])) {
                at++;
            }
            if (at == end) {
                return words.toArray(new byte[0][]);
            }
            words.add(word());
        }
    }

    private static boolean isSpace(byte character) {
        return character == ' ' || (character >= '\t' && character <= '\r') || character == 0;
    }

    private byte[] word() throws ProtocolException {
        ByteArrayOutputStream word = new ByteArrayOutputStream();
        while (at < end && !isSpace(source[at])) {
            byte next = source[at++];
            if (next == '"' || next == '\'') {
                quoted(next, word);
                if (at < end && !isSpace(source[at])) {
                    throw unbalanced();
                }
                return word.toByteArray();
            }
            word.write(next);
        }
        return word.toByteArray();
    }

    private void quoted(byte quote, ByteArrayOutputStream word) throws ProtocolException {
        while (at < end) {
            byte next = source[at++];
            if (next == quote) {
                return;
            }
            if (next == '\\' && at < end && quote == '"') {
                word.write(escaped());
            } else if (next == '\\' && at < end && source[at] == '\'') {
                word.write(source[at++]);
            } else {
                word.write(next);
            }
        }
        throw unbalanced();
    }

    private int escaped() {
        byte next = source[at++];
        if (next == 'x' && at + 1 < end) {
            int high = Character.digit(source[at], 16);
            int low = Character.digit(source[at + 1], 16);
            if (high >= 0 && low >= 0) {
                at += 2;
                return high << 4 | low;
            }
        }
        return switch (next) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> next;
        };
    }

    private static ProtocolException unbalanced() {
        return new ProtocolException("unbalanced quotes in request");
    }
}
