package io.blockdb.cli.options;

import io.blockdb.cli.output.OutputFormat;
import java.util.List;

/** A command that writes records, in any of the formats for them. */
public abstract class RecordsCommand extends BaseCommand {
    @Override
    protected List<OutputFormat> formats() {
        return RECORDS;
    }
}
