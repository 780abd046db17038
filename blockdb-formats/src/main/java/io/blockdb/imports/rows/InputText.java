package io.blockdb.imports.rows;

import io.blockdb.text.UsageException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The input of an import converted to UTF-8, with a copy of its start for format detection.
 *
 * <p>A regular file is read twice, so that {@link #check} can detect a wrong encoding before anything is written. For a
 * pipe, only the first megabyte is checked in advance. A later invalid byte ends the import with an error. The lines
 * before that byte are valid in the encoding, so they count as correctly decoded.
 *
 * @param head the start of the text, up to the end of a line
 * @param whole whether {@code head} contains the entire text
 * @param content the entire text, including the head
 * @param charset the original encoding of the input
 */
record InputText(byte[] head, boolean whole, InputStream content, Charset charset) {
    private static final int HEAD = 256 << 10;
    private static final int HEAD_OF_PIPE = 1 << 20;

    /**
     * Opens the input, determines its encoding, and reads and validates its start.
     *
     * @param encoding the encoding that the user specified, or null to detect it
     * @throws UsageException if the input is not text, or is invalid in that encoding
     */
    static InputText open(LineSource source, @Nullable String encoding) throws IOException {
        byte[] start = source.content().readNBytes(FileTypeDetector.START);
        FileTypeDetector.check(start);
        Charset charset = FileTypeDetector.encoding(encoding, start);
        InputStream in = new SequenceInputStream(new ByteArrayInputStream(start), source.content());
        boolean direct = source.isFile() && charset.equals(StandardCharsets.UTF_8);
        InputStream text = direct ? in : new TextInput(in, charset);
        int size = source.isFile() ? HEAD : HEAD_OF_PIPE;
        try {
            byte[] head = text.readNBytes(size);
            boolean whole = head.length < size;
            byte[] lines = whole ? head : Arrays.copyOf(head, endOfLines(head));
            if (direct) {
                new TextInput(new ByteArrayInputStream(lines), charset).check();
            }
            return new InputText(lines, whole, new SequenceInputStream(new ByteArrayInputStream(head), text), charset);
        } catch (TextInput.EncodingException e) {
            throw refusal(e);
        }
    }

    /**
     * Returns the index just after the last line terminator. If there is none, it returns the index after the last
     * ASCII byte, so that no character is split.
     */
    private static int endOfLines(byte[] head) {
        int end = head.length;
        while (end > 0 && head[end - 1] != '\n' && head[end - 1] != '\r') {
            end--;
        }
        if (end == 0) {
            end = head.length;
            while (end > 0 && head[end - 1] < 0) {
                end--;
            }
        }
        return end;
    }

    /**
     * Reads the whole input in a separate pass, and validates its encoding.
     *
     * @param again a second stream of the same input, decompressed
     * @param content an additional check of the UTF-8 text, which may stop before the end
     * @throws UsageException if the input is invalid in its encoding, or fails the additional check
     */
    void check(InputStream again, ContentCheck content) throws IOException {
        TextInput text = new TextInput(again, charset);
        try {
            content.read(text);
            text.check();
        } catch (TextInput.EncodingException e) {
            throw refusal(e);
        }
    }

    private static UsageException refusal(TextInput.EncodingException e) {
        return new UsageException(e.getMessage() + "; nothing was written");
    }

    /**
     * Returns the title lines above the table, as skipped lines. These are the non-blank lines before the header or, if
     * there is no header, before the data rows.
     *
     * @param lines the number of lines before the data rows
     * @param header the 1-based line number of the header, or 0 if there is none
     */
    List<SkippedLine> titles(long lines, long header) {
        List<String> first = new String(head, StandardCharsets.UTF_8)
                .replace("\ufeff", "")
                .lines()
                .limit(lines)
                .toList();
        List<SkippedLine> titles = new ArrayList<>();
        for (int i = 0; i < first.size(); i++) {
            if ((header == 0 || i + 1 < header) && !first.get(i).isBlank()) {
                titles.add(
                        SkippedLine.skipped(i + 1, Cells.shown(first.get(i).stripTrailing()) + " is above the table"));
            }
        }
        return titles;
    }

    /** Returns the first non-blank line, stripped of surrounding white space, or an empty string if there is none. */
    String firstLine() {
        return new String(head, StandardCharsets.UTF_8)
                .replace("\ufeff", "")
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .findFirst()
                .orElse("");
    }
}
