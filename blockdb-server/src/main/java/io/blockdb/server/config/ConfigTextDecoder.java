package io.blockdb.server.config;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;

/**
 * Decodes a text file in the encodings that editors write: UTF-8 with or without a byte-order mark, or UTF-16 with a
 * byte-order mark. Notepad and PowerShell on Windows produce both encodings.
 */
public final class ConfigTextDecoder {
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private ConfigTextDecoder() {}

    /**
     * Decodes a file's content, and strips the byte-order mark.
     *
     * @throws CharacterCodingException if the content is not valid UTF-8 or UTF-16, or contains a zero character. The
     *     message names the line, but not the file
     */
    public static String decode(byte[] bytes) throws CharacterCodingException {
        Charset charset = isUtf16(bytes) ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        CharsetDecoder decoder = charset.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length + 1);
        CoderResult result = decoder.decode(in, out, true);
        String text = out.flip().toString();
        if (result.isError()) {
            throw new BadTextException("line " + line(text) + " is not " + charset + " text; save the file as UTF-8");
        }
        int zero = text.indexOf('\0');
        if (zero >= 0) {
            throw new BadTextException("line " + line(text.substring(0, zero))
                    + " contains a zero byte; if this is UTF-16 without a byte-order mark, save the file as UTF-8");
        }
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }

    private static boolean isUtf16(byte[] bytes) {
        int first = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << Byte.SIZE | bytes[1] & 0xff;
        return first == 0xfeff || first == 0xfffe;
    }

    private static long line(String before) {
        return 1 + before.chars().filter(c -> c == '\n').count();
    }

    /** A {@link CharacterCodingException} with a message. The JDK's class has no constructor that takes a message. */
    private static final class BadTextException extends CharacterCodingException {
        private static final long serialVersionUID = 1;

        private final String message;

        BadTextException(String message) {
            this.message = message;
        }

        @Override
        public String getMessage() {
            return message;
        }
    }
}
