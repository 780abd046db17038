package io.blockdb.server;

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
 * Rejects arguments that picocli would split into a short option and an attached value, against the user's intent. For
 * example, it reads {@code -data} as {@code -d ata}, and the server would then create a new database named {@code ata}.
 * {@code blockdb-cli} applies the same rules.
 */
@SuppressWarnings("JdkObsolete") // picocli's interface uses Stack
final class AttachedValuePreprocessor implements IParameterPreprocessor {
    private static final String FLAGS = "[hV]*";

    @Override
    public boolean preprocess(Stack<String> words, CommandSpec command, ArgSpec argument, Map<String, Object> info) {
        if (!"".equals(info.get("separator")) || words.isEmpty()) {
            return false;
        }
        OptionSpec option = (OptionSpec) argument;
        String value = words.peek();
        String word = option.shortestName() + value;
        boolean flag = option.arity().max() == 0;
        if (flag ? !value.matches(FLAGS) : command.optionsMap().containsKey("-" + word.replaceFirst("=.*", ""))) {
            throw new UnmatchedArgumentException(command.commandLine(), List.of(word));
        }
        if (word.startsWith("-d") && !value.matches("[^=/]*/.*") && !Files.exists(Path.of(value))) {
            throw new ParameterException(
                    command.commandLine(),
                    "'" + word + "' is read as -d " + value + ", but there is no directory '" + value
                            + "'. To create a new database there, write '-d " + value + "'");
        }
        return false;
    }
}
