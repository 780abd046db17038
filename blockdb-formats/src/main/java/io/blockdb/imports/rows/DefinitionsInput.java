package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.JsonInput;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a file written by {@code export --definitions}. The file has three sections, each ended by a
 * {@link Mark} line: the definitions, followed by two sections of records.
 *
 * <p>No line of the file is valid as an ordinary import operation. A release that does not support this format
 * therefore rejects the file, instead of importing the records without the legal holds and retention periods that
 * protect them.
 *
 * <p>Not thread-safe.
 */
public final class DefinitionsInput implements OperationInput {
    /**
     * The name of the file's first JSON field, whose value is the format version. The field is named after the command
     * that imports the file, because older releases print an unknown field's name in their error message.
     */
    public static final String FIRST_FIELD = "import --definitions";

    /** The value of the {@code type} field in a line that holds a record. */
    public static final String RECORD = "record";

    private static final Pattern LAST_LINE = Pattern.compile("\\{\"section\":\"end\",\"records\":(\\d{1,18})}");

    /** A marker line that ends a section of the export file. */
    public enum Mark {
        /**
         * Precedes the records that predate a change to their table's erasable setting: they are erasable although the
         * table no longer is, or the reverse.
         */
        EARLIER_RECORDS("records from before an alter"),
        /** Precedes the main section, which has all records that match their table's current erasable setting. */
        RECORDS("records"),
        /** Ends the file. The actual line also has the number of records; see {@link DefinitionsInput#lastLine}. */
        END("end");

        private static final List<Mark> PLAIN = List.of(EARLIER_RECORDS, RECORDS);
        private static final int LENGTH_MAX = 64;

        private final String line;

        Mark(String name) {
            this.line = "{\"section\":\"" + name + "\"}";
        }

        /** Returns the marker line as JSON. */
        public String line() {
            return line;
        }
    }

    private final JsonInput objects;
    private final OperationParser parser;
    private @Nullable Mark mark;
    private long exportedRecords;

    public DefinitionsInput(LineSource source, InstantSource clock) {
        this.objects = new JsonInput(source.content());
        this.parser = new OperationParser(TableName.DEFAULT, clock);
    }

    /** Returns whether the line is the first line of a file written by {@code export --definitions}. */
    public static boolean isFirstLine(String line) {
        return line.startsWith("{\"" + FIRST_FIELD + "\":");
    }

    /** Returns the last line ({@link Mark#END}) of an export file that has the given number of records. */
    public static String lastLine(long records) {
        return "{\"section\":\"end\",\"records\":" + records + "}";
    }

    /** Returns the record count stated in the file's last line, or 0 until that line has been read. */
    public long exportedRecords() {
        return exportedRecords;
    }

    /**
     * Advances to the next line. Returns false at a section marker or at the end of the file. After a marker, the next
     * call starts the following section.
     */
    @Override
    public boolean next() throws IOException {
        mark = null;
        if (!objects.next()) {
            return false;
        }
        if (objects.length() <= Mark.LENGTH_MAX) {
            String text = text();
            mark = Mark.PLAIN.stream()
                    .filter(each -> each.line.equals(text))
                    .findAny()
                    .orElse(null);
            Matcher last = LAST_LINE.matcher(text);
            if (last.matches()) {
                mark = Mark.END;
                exportedRecords = Long.parseLong(last.group(1));
            }
        }
        return mark == null;
    }

    /**
     * Returns the marker at which {@link #next} has just returned false, or null if it did so at the end of the file.
     */
    public @Nullable Mark mark() {
        return mark;
    }

    /**
     * Returns the text of the current line.
     *
     * @throws UsageException if the line is too long, or not valid UTF-8
     */
    public String text() {
        try {
            return objects.text();
        } catch (InputException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public OperationLine read() throws IOException {
        return parser.parseRecord(line(), text());
    }

    @Override
    public long line() {
        return objects.line();
    }

    @Override
    public long offset() {
        return objects.offset();
    }

    @Override
    public long linesEnded() {
        return objects.linesEnded();
    }

    @Override
    public void skipTo(long offset, long lines) throws IOException {
        objects.skipTo(offset, lines);
    }

    @Override
    public void close() throws IOException {
        objects.close();
    }
}
