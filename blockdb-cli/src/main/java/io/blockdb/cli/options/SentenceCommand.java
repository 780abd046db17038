package io.blockdb.cli.options;

import io.blockdb.cli.output.OutputFormat;
import java.util.List;

/** The base class of commands that print their result as one sentence, or as JSON. */
public abstract class SentenceCommand extends BaseCommand {
    @Override
    protected List<OutputFormat> formats() {
        return SENTENCE;
    }
}
