package io.blockdb.cli.input;

import io.blockdb.cli.input.RowOperations.Footer;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.UsageException;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** {@code --skip-footer}, with or without a number of rows. */
final class FooterOption {
    private static final String RECOGNIZED = "auto";

    /** Keeps the parser from taking the name of the file for the number of rows. */
    @SuppressWarnings("JdkObsolete") // the parser passes a Stack
    static final class OnlyNumbers implements IParameterPreprocessor {
        @Override
        public boolean preprocess(Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            boolean attached = "=".equals(info.get("separator"));
            if (!attached && (words.isEmpty() || !words.peek().matches("-?[0-9]+"))) {
                words.push(RECOGNIZED);
            }
            return false;
        }
    }

    @Option(
            names = "--skip-footer",
            paramLabel = "ROWS",
            arity = "0..1",
            preprocessor = OnlyNumbers.class,
            description = "Leave out what looks like a total or a footer, or this many rows at the end.")
    private @Nullable String rows;

    /** @throws UsageException if the number of rows is not allowed */
    Footer footer() {
        if (rows == null) {
            return Footer.UNKNOWN;
        }
        if (rows.equals(RECOGNIZED)) {
            return Footer.RECOGNIZED;
        }
        if (!rows.matches("[0-9]{1,9}") || Integer.parseInt(rows) > RowOperations.FOOTER_MAX) {
            throw new UsageException("--skip-footer '" + rows + "': expected 0 to "
                    + Counts.format(RowOperations.FOOTER_MAX) + " rows, or no number");
        }
        return new Footer(true, Integer.parseInt(rows));
    }
}
