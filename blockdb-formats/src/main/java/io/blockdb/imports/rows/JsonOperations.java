package io.blockdb.imports.rows;

import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.JsonInput;
import io.blockdb.text.UsageException;
import java.io.IOException;

/** The JSON objects of a file. */
final class JsonOperations implements OperationInput {
    /** Converts JSON objects to operations and tables. */
    interface Mapping {
        /** @throws UsageException if the object is malformed or cannot be written */
        InputLine map(long number, String line) throws IOException;
    }

    private final JsonInput objects;
    private final Mapping mapping;
    private String hint;

    /** @param hint ends the message of each failure before the first good object */
    JsonOperations(JsonInput objects, Mapping mapping, String hint) {
        this.hint = hint;
        this.objects = objects;
        this.mapping = mapping;
    }

    @Override
    public boolean next() throws IOException {
        return objects.next();
    }

    @Override
    public long line() {
        return objects.line();
    }

    @Override
    public InputLine read() throws IOException {
        try {
            InputLine line = mapping.map(objects.line(), objects.text());
            hint = "";
            return line;
        } catch (InputException e) {
            throw new UsageException(e.getMessage() + hint);
        }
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
