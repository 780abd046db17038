package io.blockdb.cli.imports;

import io.blockdb.imports.rows.FileOptions;
import java.util.Map;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The picocli mixin for {@code --skip-footer}, whose number of rows is optional. */
final class FooterOption {
    /**
     * Supplies the default value if no number follows {@code --skip-footer}, so that picocli does not consume the file
     * name as the option's value.
     */
    @SuppressWarnings("JdkObsolete") // picocli's interface requires a Stack
    static final class NumberPreprocessor implements IParameterPreprocessor {
        @Override
        public boolean preprocess(Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            boolean attached = "=".equals(info.get("separator"));
            if (!attached && (words.isEmpty() || !words.peek().matches("-?[0-9]+"))) {
                words.push(FileOptions.RECOGNIZED);
            }
            return false;
        }
    }

    @Option(
            names = "--skip-footer",
            paramLabel = "ROWS",
            arity = "0..1",
            preprocessor = NumberPreprocessor.class,
            description = "Skip detected totals and footers, or this many trailing rows.")
    private @Nullable String rows;

    @Nullable
    String rows() {
        return rows;
    }
}
