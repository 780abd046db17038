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
 * Rejects an argument that picocli splits into a short option and an attached value, although the user probably meant
 * one word. For example, picocli reads {@code -dash} as {@code -d ash}, and {@code -hello} as {@code -h} followed by
 * other options.
 */
@SuppressWarnings("JdkObsolete") // picocli's interface passes a Stack.
public class AttachedValueCheck implements IParameterPreprocessor {
    /** Matches any sequence of the one-letter options that take no value. */
    private static final String FLAGS = "[hV]*";

    @Override
    public final boolean preprocess(
            Stack<String> words, CommandSpec command, ArgSpec option, Map<String, Object> info) {
        if ("".equals(info.get("separator")) && !words.isEmpty()) {
            check((OptionSpec) option, words.peek(), command);
        }
        return false;
    }

    /**
     * Checks a value that is attached directly to a short option, as in {@code -ojson}.
     *
     * @throws ParameterException if the word is a long option with one dash missing, or if {@code -h} or {@code -V} is
     *     followed by a letter other than h or V
     */
    void check(OptionSpec option, String value, CommandSpec command) {
        String word = option.shortestName() + value;
        String name = "-" + (word.indexOf('=') < 0 ? word : word.substring(0, word.indexOf('=')));
        boolean flag = option.arity().max() == 0;
        if (flag ? !value.matches(FLAGS) : command.optionsMap().containsKey(name)) {
            throw new UnmatchedArgumentException(command.commandLine(), List.of(word));
        }
    }

    /** The check for {@code -d}: an attached directory name must exist, or look like a path by containing a slash. */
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

    /**
     * The check for {@code -t}. It records that the table name was attached, so that {@link TableOption#toWrite} can
     * reject a table that does not exist yet.
     */
    static final class Table extends AttachedValueCheck {
        @Override
        void check(OptionSpec option, String value, CommandSpec command) {
            super.check(option, value, command);
            try {
                TableOption table = option.scope().get();
                table.attached();
            } catch (Exception e) { // IScope.get declares Exception.
                throw new IllegalStateException(e);
            }
        }
    }
}
