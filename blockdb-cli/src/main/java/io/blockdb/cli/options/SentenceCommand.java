package io.blockdb.cli.options;

import io.blockdb.cli.output.OutputFormat;
import java.util.List;

/** A command that writes a sentence, or the same as JSON. */
public abstract class SentenceCommand extends BaseCommand {
    @Override
    protected List<OutputFormat> formats() {
        return SENTENCE;
    }
}
