package io.blockdb.imports.rows;

import io.blockdb.base.Utf8;
import io.blockdb.text.UsageException;
import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Recognizes from the first bytes of a file how its text is encoded, or that it is not text. */
final class FileTypeDetector {
    /** How many bytes are examined. */
    static final int START = 64 << 10;

    private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
    private static final Charset UTF_32BE = Charset.forName("UTF-32BE");

    private static final String SAVE_AS_CSV = ": open it and save it as CSV, then import that";

    private FileTypeDetector() {}

    /**
     * Refuses known kinds of files that cannot be imported.
     *
     * @throws UsageException if the file is one of these kinds; the message says what to do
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
            return packed("bzip2", "bunzip2");
        }
        if (start.startsWith("\u00fd7zXZ")) {
            return packed("xz", "unxz");
        }
        if (start.startsWith("(\u00b5/\u00fd")) {
            return packed("zstd", "unzstd");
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

    private static String packed(String by, String command) {
        return "packed by " + by + ": '" + command + " -c FILE | blockdb-cli import -' reads it";
    }

    /**
     * The encoding of a text.
     *
     * @param given the encoding that the user named; null: it is recognized
     * @throws UsageException if the encoding is unknown, or the text is clearly in another one
     */
    static Charset encoding(@Nullable String given, byte[] start) {
        Charset marked = marked(start);
        if (given == null) {
            return marked != null ? marked : unmarked(start);
        }
        Charset charset;
        try {
            charset = Charset.forName(given);
        } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
            throw new UsageException("--encoding '" + given
                    + "': unknown encoding; examples are utf-8, windows-1252, iso-8859-15, utf-16le, x-MacRoman");
        }
        if (charset.equals(StandardCharsets.UTF_16)) {
            return marked != null ? marked : unmarked(start).equals(StandardCharsets.UTF_8) ? charset : unmarked(start);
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
     * Whether there are characters of several bytes, and all are valid. Text in a single-byte encoding almost never is.
     */
    private static boolean isUtf8(byte[] start) {
        int invalid = Utf8.invalidAt(start, 0, start.length);
        boolean valid = invalid < 0 || invalid > start.length - 4 && start.length == START;
        return valid && Utf8.characters(start, 0, start.length) < start.length;
    }

    private static @Nullable Charset marked(byte[] start) {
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
     * Recognizes UTF-16 by zeros in every other byte, because one byte of each digit, separator and line end is zero.
     */
    private static Charset unmarked(byte[] start) {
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
