package io.blockdb.imports.rows;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * A stream that transcodes text from any encoding to UTF-8. Invalid bytes are never replaced: the stream returns all
 * text before them, and then throws an {@link EncodingException}.
 *
 * <p>Not thread-safe.
 */
final class TextInput extends InputStream {
    /** Thrown if the input contains bytes that are invalid in its character encoding. */
    static final class EncodingException extends IOException {
        private static final long serialVersionUID = 1L;

        private EncodingException(String message) {
            super(message);
        }
    }

    private static final int CHUNK = 64 << 10;

    private final InputStream in;
    private final Charset charset;
    private final CharsetDecoder decoder;
    private final CharsetEncoder encoder;
    private final ByteBuffer encoded = ByteBuffer.allocate(CHUNK).flip();
    private final CharBuffer characters = CharBuffer.allocate(CHUNK).flip();
    private final ByteBuffer text = ByteBuffer.allocate(CHUNK).flip();
    private long lines;
    private boolean afterCarriageReturn;
    private boolean ended;

    TextInput(InputStream in, Charset charset) {
        this.in = in;
        this.charset = charset;
        this.decoder = charset.newDecoder()
                .onMalformedInput(CodingErrorAction.REPORT)
                .onUnmappableCharacter(CodingErrorAction.REPORT);
        this.encoder = StandardCharsets.UTF_8.newEncoder();
    }

    /** Decodes and discards the remaining input, to check that all of it is valid in its encoding. */
    void check() throws IOException {
        while (decode()) {
            characters.position(characters.limit());
        }
    }

    @Override
    public int read() throws IOException {
        return fill() ? text.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, text.remaining());
        text.get(bytes, offset, count);
        return count;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Ensures that {@link #text} has unread UTF-8 bytes. Returns false at the end of the input. */
    private boolean fill() throws IOException {
        while (!text.hasRemaining()) {
            if (!decode()) {
                return false;
            }
            text.clear();
            encoder.encode(characters, text, false);
            text.flip();
        }
        return true;
    }

    /** Ensures that {@link #characters} has unread decoded characters. Returns false at the end of the input. */
    private boolean decode() throws IOException {
        if (characters.hasRemaining()) {
            return true;
        }
        characters.clear();
        for (; ; ) {
            CoderResult result = decoder.decode(encoded, characters, ended);
            if (characters.position() > 0) {
                characters.flip();
                countLines();
                return true;
            }
            if (result.isError()) {
                throw invalid(result.length());
            }
            if (ended) {
                characters.flip();
                return false;
            }
            encoded.compact();
            int read = in.read(encoded.array(), encoded.position(), encoded.remaining());
            ended = read < 0;
            encoded.position(encoded.position() + Math.max(0, read)).flip();
        }
    }

    private void countLines() {
        char[] decoded = characters.array();
        int limit = characters.limit();
        for (int i = 0; i < limit; i++) {
            char c = decoded[i];
            if (c == '\n') {
                lines += afterCarriageReturn ? 0 : 1;
                afterCarriageReturn = false;
            } else if (c == '\r') {
                lines++;
                afterCarriageReturn = true;
            } else {
                afterCarriageReturn = false;
            }
        }
    }

    private EncodingException invalid(int length) {
        byte[] found = new byte[Math.min(length, encoded.remaining())];
        encoded.duplicate().get(found);
        String bytes = HexFormat.ofDelimiter(" ").withPrefix("0x").formatHex(found);
        String advice = charset.equals(StandardCharsets.UTF_8) ? EncodingHint.of(encoded) : "try another --encoding";
        return new EncodingException(
                "line " + (lines + 1) + " is not " + charset.name() + " (found " + bytes + "): " + advice);
    }
}
