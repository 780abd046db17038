package io.blockdb.cli.options;

import io.blockdb.cli.output.OutputFormat;
import java.util.List;

/** The base class of commands that print records: as a table, JSON lines, JSON, CSV or raw bytes. */
public abstract class RecordsCommand extends BaseCommand {
    @Override
    protected List<OutputFormat> formats() {
        return RECORDS;
    }
}
