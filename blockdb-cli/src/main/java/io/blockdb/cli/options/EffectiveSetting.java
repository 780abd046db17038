package io.blockdb.cli.options;

import io.blockdb.cli.output.Streams;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The text of a setting and where it comes from: an option overrides its variables, and a variable the default.
 *
 * @param name its name, such as {@code data-dir}
 * @param variables the variables that set it; each overrides those after it
 * @param value the text in force
 * @param source the option or variable that has set it; empty: the value is the default
 */
public record EffectiveSetting(String name, List<String> variables, String value, String source) {
    /** @param option the value of the option {@code --name}; null if it is not given */
    static EffectiveSetting of(
            Streams streams, String name, List<String> variables, @Nullable String option, String standard) {
        if (option != null) {
            return new EffectiveSetting(name, variables, option, "--" + name);
        }
        for (String variable : variables) {
            if (!streams.variable(variable).isEmpty()) {
                return new EffectiveSetting(name, variables, streams.variable(variable), variable);
            }
        }
        return new EffectiveSetting(name, variables, standard, "");
    }

    /** The source in words: {@code option --url}, {@code environment BLOCKDB_URL} or {@code default}. */
    public String origin() {
        return source.isEmpty() ? "default" : (source.startsWith("-") ? "option " : "environment ") + source;
    }
}
