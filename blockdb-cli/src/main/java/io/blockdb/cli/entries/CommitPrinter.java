package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.Commit;
import java.io.IOException;
import java.util.List;

/** Prints the result of a put or delete. */
final class CommitPrinter {
    private static final List<Column> COLUMNS = List.of(
            Column.bytes("key", ""),
            Column.text("table", ""),
            Column.number("sequence_number", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.flag("existing", ""));

    private CommitPrinter() {}

    /**
     * Prints the given sentence or, in JSON, the commit's details. In an open transaction, the sequence, height, block
     * hash and timestamp are null.
     */
    static void print(Output out, OutputFormat format, String sentence, TableName table, byte[] key, Commit commit)
            throws IOException {
        boolean open = commit.height() < 0;
        if (format != OutputFormat.JSON) {
            out.line(open ? sentence + " in the open transaction" : sentence);
            return;
        }
        try (Rows rows = Rows.object(out, COLUMNS, false)) {
            rows.add(
                    key,
                    table.toString(),
                    open ? null : commit.sequence(),
                    open ? null : commit.height(),
                    open ? null : commit.blockHash().toString(),
                    open ? null : commit.timestamp(),
                    commit.existing());
        }
    }
}
