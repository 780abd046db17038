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
 * The lines of an export with definitions. The file has three sections, and a {@link Mark} ends each: the definitions,
 * and two sections of records.
 *
 * <p>No line of the file is an operation. So an import that does not know the format writes no record without the holds
 * and periods that protect it.
 *
 * <p>Threading: one thread at a time.
 */
public final class DefinitionsInput implements OperationInput {
    /** The first field of the file, with the version of the format. Older releases show this name in their error. */
    public static final String FIRST_FIELD = "import --definitions";

    /** The type of a record's line. */
    public static final String RECORD = "record";

    private static final Pattern LAST_LINE = Pattern.compile("\\{\"section\":\"end\",\"records\":(\\d{1,18})}");

    /** A line that ends a section. */
    public enum Mark {
        /** The records follow that are erasable although their table no longer is, or the other way round. */
        EARLIER_RECORDS("records from before an alter"),
        /** All other records follow. */
        RECORDS("records"),
        /** Nothing follows. Its line also has the number of records: see {@link DefinitionsInput#lastLine}. */
        END("end");

        private static final List<Mark> PLAIN = List.of(EARLIER_RECORDS, RECORDS);
        private static final int LENGTH_MAX = 64;

        private final String line;

        Mark(String name) {
            this.line = "{\"section\":\"" + name + "\"}";
        }

        /** The text of the line. */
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

    /** Whether a file with this first line is an export with definitions. */
    public static boolean isFirstLine(String line) {
        return line.startsWith("{\"" + FIRST_FIELD + "\":");
    }

    /** The line of {@link Mark#END} in a file with a number of records. */
    public static String lastLine(long records) {
        return "{\"section\":\"end\",\"records\":" + records + "}";
    }

    /** The number of records that the last line names. Valid once that line was read. */
    public long exportedRecords() {
        return exportedRecords;
    }

    /** Goes to the next line; false at the end of the section. The call after that begins the next section. */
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

    /** The line that has ended the section; null if the file has ended. */
    public @Nullable Mark mark() {
        return mark;
    }

    /**
     * The text of the line.
     *
     * @throws UsageException if it is too long, or not valid UTF-8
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
