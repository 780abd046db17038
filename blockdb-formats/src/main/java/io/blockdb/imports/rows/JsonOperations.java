package io.blockdb.imports.rows;

import io.blockdb.imports.json.InputException;
import io.blockdb.imports.json.JsonInput;
import io.blockdb.text.UsageException;
import java.io.IOException;

/** Reads the JSON objects of a file as import operations. */
final class JsonOperations implements OperationInput {
    /** Converts JSON objects to operations or table definitions. */
    interface Mapping {
        /**
         * Converts the text of one JSON object, which starts at the given line number.
         *
         * @throws UsageException if the object is malformed, or does not describe a valid write
         */
        InputLine map(long number, String line) throws IOException;
    }

    private final JsonInput objects;
    private final Mapping mapping;
    private String hint;

    /**
     * Creates an input that converts each object with the given mapping.
     *
     * @param hint advice to append to error messages until the first object has been converted successfully
     */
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
