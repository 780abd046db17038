package io.blockdb.cli.imports;

import io.blockdb.base.TableName;
import io.blockdb.imports.rows.AmbiguousCellException;
import io.blockdb.imports.rows.InputLine;
import io.blockdb.imports.rows.OperationInput;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.UsageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code import --into}, by replacing the table of every line with the destination table. Lines from a
 * second source table fail, because merging tables would let their keys overwrite each other.
 *
 * <p>Not thread-safe.
 */
final class RedirectedInput implements OperationInput {
    private final OperationInput input;
    private final TableName destination;

    /**
     * The table named by the first valid line, which all other lines must also name; null until such a line has been
     * read.
     */
    private @Nullable TableName source;

    RedirectedInput(OperationInput input, TableName destination) {
        this.input = input;
        this.destination = destination;
    }

    /**
     * Reads the whole input, so that a file with several tables is rejected before anything is written.
     *
     * @throws UsageException if the input has several tables
     */
    static void requireOneTable(OperationInput input, TableName destination) throws IOException {
        RedirectedInput lines = new RedirectedInput(input, destination);
        while (input.next()) {
            InputLine line;
            try {
                line = input.read();
            } catch (UsageException | AmbiguousCellException invalid) {
                continue; // The import itself will report this invalid line.
            }
            try {
                lines.redirect(line);
            } catch (UsageException secondTable) {
                throw new UsageException(
                        "line " + input.line() + ": " + secondTable.getMessage() + "; nothing was written");
            }
        }
    }

    @Override
    public InputLine read() throws IOException {
        return redirect(input.read());
    }

    private InputLine redirect(InputLine line) {
        if (line instanceof TableLine table) {
            requireSource(table.table());
            return new TableLine(table.line(), destination, table.policy(), table.erasable());
        }
        if (line instanceof OperationLine operation) {
            requireSource(operation.table());
            return new OperationLine(
                    operation.line(),
                    operation.delete(),
                    destination,
                    operation.key(),
                    operation.value(),
                    operation.expiresAt());
        }
        return line;
    }

    private void requireSource(TableName table) {
        if (source == null) {
            source = table;
        } else if (!source.equals(table)) {
            throw new UsageException("--into needs a file with one table, but this has '" + source + "' and '" + table
                    + "': create it with 'export --table'");
        }
    }

    @Override
    public boolean next() throws IOException {
        return input.next();
    }

    @Override
    public long line() {
        return input.line();
    }

    @Override
    public long offset() {
        return input.offset();
    }

    @Override
    public long linesEnded() {
        return input.linesEnded();
    }

    @Override
    public void skipTo(long offset, long lines) throws IOException {
        input.skipTo(offset, lines);
    }

    @Override
    public void close() throws IOException {
        input.close();
    }
}
