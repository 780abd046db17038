package io.blockdb.server.redis;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses a Redis inline command: a line of words separated by whitespace, as typed into {@code nc}. A quoted word may
 * contain spaces. Double quotes also allow escapes such as {@code \n} and {@code \x0a}.
 */
final class InlineCommandParser {
    private final byte[] source;
    private final int end;
    private int position;

    private InlineCommandParser(byte[] source, int from, int end) {
        this.source = source;
        this.position = from;
        this.end = end;
    }

    /**
     * Splits the bytes from {@code from} to {@code end} (exclusive) into words.
     *
     * @throws ProtocolException if a quote is not closed, or if text directly follows a closing quote
     */
    static byte[][] split(byte[] source, int from, int end) throws ProtocolException {
        return new InlineCommandParser(source, from, end).words();
    }

    private byte[][] words() throws ProtocolException {
        List<byte[]> words = new ArrayList<>();
        while (true) {
            while (position < end && isSpace(source[position])) {
                position++;
            }
            if (position == end) {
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
        while (position < end && !isSpace(source[position])) {
            byte next = source[position++];
            if (next == '"' || next == '\'') {
                quoted(next, word);
                if (position < end && !isSpace(source[position])) {
                    throw unbalanced();
                }
                return word.toByteArray();
            }
            word.write(next);
        }
        return word.toByteArray();
    }

    private void quoted(byte quote, ByteArrayOutputStream word) throws ProtocolException {
        while (position < end) {
            byte next = source[position++];
            if (next == quote) {
                return;
            }
            if (next == '\\' && position < end && quote == '"') {
                word.write(escaped());
            } else if (next == '\\' && position < end && source[position] == '\'') {
                word.write(source[position++]);
            } else {
                word.write(next);
            }
        }
        throw unbalanced();
    }

    private int escaped() {
        byte next = source[position++];
        if (next == 'x' && position + 1 < end) {
            int high = Character.digit(source[position], 16);
            int low = Character.digit(source[position + 1], 16);
            if (high >= 0 && low >= 0) {
                position += 2;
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
