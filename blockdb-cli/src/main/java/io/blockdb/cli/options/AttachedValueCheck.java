package io.blockdb.cli.options;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Detects words that the parser splits although the user meant them as one. The parser reads {@code -dash} as
 * {@code -d ash}, and {@code -hello} as {@code -h} followed by other options.
 */
@SuppressWarnings("JdkObsolete") // the parser passes a Stack
public class AttachedValueCheck implements IParameterPreprocessor {
    /** The options of one letter that take no value. */
    private static final String FLAGS = "[hV]*";

    @Override
    public final boolean preprocess(
            Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
        if ("".equals(info.get("separator")) && !words.isEmpty()) {
            check((OptionSpec) option, words.peek(), command);
        }
        return false;
    }

    /** @throws ParameterException if the user cannot have meant an option with an attached value */
    void check(OptionSpec option, String value, CommandSpec command) {
        String word = option.shortestName() + value;
        String name = "-" + (word.indexOf('=') < 0 ? word : word.substring(0, word.indexOf('=')));
        boolean flag = option.arity().max() == 0;
        if (flag ? !value.matches(FLAGS) : command.optionsMap().containsKey(name)) {
            throw new UnmatchedArgumentException(command.commandLine(), List.of(word));
        }
    }

    /** A data directory. If it does not exist yet, it must look like a path. */
    static final class Directory extends AttachedValueCheck {
        @Override
        void check(OptionSpec option, String value, CommandSpec command) {
            super.check(option, value, command);
            if (!value.matches("[^=/]*/.*") && !Files.exists(Path.of(value))) {
                throw new ParameterException(
                        command.commandLine(),
                        "'-d" + value + "' is read as -d " + value + ", but there is no directory '" + value
                                + "'. To create a database there, write '-d " + value
                                + "'; put -- before a key or value that begins with -",
                        option,
                        "-d" + value);
            }
        }
    }

    /** A table. To write to a new table, the user must separate its name from the option. */
    static final class Table extends AttachedValueCheck {
        @Override
        void check(OptionSpec option, String value, CommandSpec command) {
            super.check(option, value, command);
            try {
                TableOption table = option.scope().get();
                table.attached();
            } catch (Exception e) { // IScope.get declares it
                throw new IllegalStateException(e);
            }
        }
    }
}
