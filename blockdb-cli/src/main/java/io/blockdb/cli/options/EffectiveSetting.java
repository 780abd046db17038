package io.blockdb.cli.options;

import io.blockdb.cli.output.Streams;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The effective value of a setting, and its origin. A command-line option overrides the environment variables, which
 * override the default.
 *
 * @param name the setting's name, such as {@code data-dir}
 * @param variables the environment variables that can set it, in order of precedence
 * @param value the effective value, unparsed
 * @param source the option or variable that supplied the value; empty if the value is the default
 */
public record EffectiveSetting(String name, List<String> variables, String value, String source) {
    /**
     * Resolves a setting from its option, its environment variables and its default, in that order.
     *
     * @param option the value of the option {@code --name}; null if it is not given
     */
    static EffectiveSetting of(
            Streams streams, String name, List<String> variables, @Nullable String option, String defaultValue) {
        if (option != null) {
            return new EffectiveSetting(name, variables, option, "--" + name);
        }
        for (String variable : variables) {
            if (!streams.variable(variable).isEmpty()) {
                return new EffectiveSetting(name, variables, streams.variable(variable), variable);
            }
        }
        return new EffectiveSetting(name, variables, defaultValue, "");
    }

    /**
     * Returns the value's origin for display, such as {@code option --url}, {@code environment BLOCKDB_URL} or
     * {@code default}.
     */
    public String origin() {
        return source.isEmpty() ? "default" : (source.startsWith("-") ? "option " : "environment ") + source;
    }
}
