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
 * The text of an import as UTF-8, with a copy of its beginning.
 *
 * <p>A file is read twice: first {@link #check} finds a wrong encoding before anything is written. Of a pipe, only the
 * first megabyte is checked first. An invalid byte after that ends the import with an error. The lines before it are
 * valid, so they were read correctly.
 *
 * @param head the beginning of the text, up to the end of a line
 * @param whole whether {@code head} is the whole text
 * @param content the whole text
 * @param charset the encoding of the input
 */
record InputText(byte[] head, boolean whole, InputStream content, Charset charset) {
    private static final int HEAD = 256 << 10;
    private static final int HEAD_OF_PIPE = 1 << 20;

    /**
     * Opens the input and reads its beginning.
     *
     * @param encoding the encoding that the user named; null: it is recognized
     * @throws UsageException if the input is not text, or not in this encoding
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

    /** The end of the last complete line. If there is only one long line, the end of a character. */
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
     * Reads the whole input once more to check it.
     *
     * @param again the same input, unpacked
     * @param content checks the text further; it may stop before the end
     * @throws UsageException if the text does not fit its encoding, or fails the further check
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

    /** The lines that are not blank among the first ones, except the header. */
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

    /** The first line that is not blank, without blanks around it; empty if there is none. */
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
