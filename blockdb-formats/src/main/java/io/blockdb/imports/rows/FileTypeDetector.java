package io.blockdb.imports.rows;

import io.blockdb.base.Utf8;
import io.blockdb.text.UsageException;
import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Detects a file's character encoding from its first bytes, and recognises file types that cannot be imported, such as
 * PDF.
 */
final class FileTypeDetector {
    /** The number of bytes at the start of a file that detection examines. */
    static final int START = 64 << 10;

    private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
    private static final Charset UTF_32BE = Charset.forName("UTF-32BE");

    private static final String SAVE_AS_CSV = ": open it and save it as CSV, then import that";

    private FileTypeDetector() {}

    /**
     * Rejects a file whose first bytes identify a type that cannot be imported.
     *
     * @throws UsageException if the file has such a type; the message explains how to convert it
     */
    static void check(byte[] start) {
        String kind = kind(new String(start, StandardCharsets.ISO_8859_1));
        if (kind != null) {
            throw new UsageException("this is " + kind);
        }
    }

    private static @Nullable String kind(String start) {
        if (start.startsWith("PK\5\6")) {
            return "an empty zip archive";
        }
        if (start.startsWith("\u00d0\u00cf\u0011\u00e0")) {
            return "a Microsoft Office file, such as .xls or a workbook with a password" + SAVE_AS_CSV;
        }
        if (start.startsWith("%PDF-")) {
            return "a PDF file: look for a CSV export where you got it";
        }
        if (start.matches("(?s)BZh[1-9]1AY&SY.*")) {
            return compressedAdvice("bzip2", "bunzip2");
        }
        if (start.startsWith("\u00fd7zXZ")) {
            return compressedAdvice("xz", "unxz");
        }
        if (start.startsWith("(\u00b5/\u00fd")) {
            return compressedAdvice("zstd", "unzstd");
        }
        if (start.startsWith("7z\u00bc\u00af") || start.startsWith("Rar!")) {
            return "an archive: unpack it, then import the files in it";
        }
        if (start.startsWith("SQLite format 3\0")) {
            return "an SQLite database: 'sqlite3 -csv -header FILE \"SELECT * FROM ...\"' writes its rows as CSV";
        }
        if (start.startsWith("PAR1\u0015")) {
            return "a Parquet file: write its rows as CSV or JSON lines, then import that";
        }
        if (start.startsWith("{\\rtf")) {
            return "a text document (RTF)" + SAVE_AS_CSV;
        }
        return markup(start.replace("\0", "")
                .replaceFirst("^(\u00ef\u00bb\u00bf|\u00ff\u00fe|\u00fe\u00ff)", "")
                .strip());
    }

    private static @Nullable String markup(String start) {
        String text = start.toLowerCase(Locale.ROOT);
        if (text.startsWith("<!doctype html") || text.startsWith("<html") || text.startsWith("<table")) {
            return "a web page (HTML), such as a login page or an error; if a browser shows a table, save that as CSV";
        }
        return text.startsWith("<?xml") || text.startsWith("<!--") ? "an XML file" + SAVE_AS_CSV : null;
    }

    private static String compressedAdvice(String by, String command) {
        return "packed by " + by + ": '" + command + " -c FILE | blockdb-cli import -' reads it";
    }

    /**
     * Returns the character encoding of a file, given its first bytes.
     *
     * @param given the encoding that the user specified, or null to detect it
     * @throws UsageException if the specified encoding is unknown, or the file clearly has a different one
     */
    static Charset encoding(@Nullable String given, byte[] start) {
        Charset marked = fromByteOrderMark(start);
        if (given == null) {
            return marked != null ? marked : fromZeroBytes(start);
        }
        Charset charset;
        try {
            charset = Charset.forName(given);
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new UsageException("--encoding '" + given
                    + "': unknown encoding; examples are utf-8, windows-1252, iso-8859-15, utf-16le, x-MacRoman");
        }
        if (charset.equals(StandardCharsets.UTF_16)) {
            return marked != null
                    ? marked
                    : fromZeroBytes(start).equals(StandardCharsets.UTF_8) ? charset : fromZeroBytes(start);
        }
        if (marked != null && !marked.equals(charset) && !charset.name().equals("UTF-32")) {
            throw new UsageException(
                    "the file begins with the byte-order mark of " + marked.name() + ": leave out --encoding " + given);
        }
        if (isSingleByte(charset) && isUtf8(start)) {
            throw new UsageException("the text is UTF-8: leave out --encoding " + given);
        }
        return charset;
    }

    private static boolean isSingleByte(Charset charset) {
        return charset.canEncode() && charset.newEncoder().maxBytesPerChar() == 1;
    }

    /**
     * Returns whether the bytes are valid UTF-8 with at least one multi-byte character, which text in a single-byte
     * encoding almost never is. The last character may be truncated.
     */
    private static boolean isUtf8(byte[] start) {
        int invalid = Utf8.invalidAt(start, 0, start.length);
        boolean valid = invalid < 0 || invalid > start.length - 4 && start.length == START;
        return valid && Utf8.characters(start, 0, start.length) < start.length;
    }

    private static @Nullable Charset fromByteOrderMark(byte[] start) {
        if (begins(start, 0xef, 0xbb, 0xbf)) {
            return StandardCharsets.UTF_8;
        }
        if (begins(start, 0xff, 0xfe, 0, 0)) {
            return UTF_32LE;
        }
        if (begins(start, 0, 0, 0xfe, 0xff)) {
            return UTF_32BE;
        }
        if (begins(start, 0xff, 0xfe)) {
            return StandardCharsets.UTF_16LE;
        }
        return begins(start, 0xfe, 0xff) ? StandardCharsets.UTF_16BE : null;
    }

    private static boolean begins(byte[] start, int... mark) {
        for (int i = 0; i < mark.length; i++) {
            if (i >= start.length || (start[i] & 0xff) != mark[i]) {
                return false;
            }
        }
        return true;
    }

    /**
     * Detects the encoding of a file without a byte-order mark. It is UTF-16 if zeros are frequent in either the even
     * or the odd bytes, because digits, separators and line ends each have one zero byte in UTF-16. Otherwise it is
     * UTF-8.
     */
    private static Charset fromZeroBytes(byte[] start) {
        int[] zeros = new int[2];
        int lineEnd = -1;
        for (int i = 0; i < start.length; i++) {
            zeros[i & 1] += start[i] == 0 ? 1 : 0;
            lineEnd = lineEnd < 0 && (start[i] == '\n' || start[i] == '\r') ? i : lineEnd;
        }
        int zeroHalf = zeros[1] > zeros[0] ? 1 : 0;
        boolean lineEndFits = lineEnd < 0 || (lineEnd & 1) != zeroHalf;
        if (zeros[zeroHalf] < Math.max(2, start.length / 8)
                || zeros[1 - zeroHalf] > zeros[zeroHalf] / 8
                || !lineEndFits) {
            return StandardCharsets.UTF_8;
        }
        return zeroHalf == 1 ? StandardCharsets.UTF_16LE : StandardCharsets.UTF_16BE;
    }
}
