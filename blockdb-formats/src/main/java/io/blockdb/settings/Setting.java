package io.blockdb.settings;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The declaration of one setting: its name, type, default, flags, environment variables and help.
 * {@link SettingTable#declare} begins a declaration.
 *
 * <p>Threading: immutable.
 */
public final class Setting<T> {
    private final String table;
    private final String name;
    private final SettingType<T> type;
    private final String standard;
    private final String shipped;
    private final List<String> flags;
    private final List<String> variables;
    private final boolean secret;
    private final boolean outbound;
    private final List<String> help;

    private Setting(Builder<T> builder, List<String> help) {
        this.table = builder.table.name();
        this.name = builder.name;
        this.type = builder.type;
        this.standard = builder.standard;
        this.shipped = builder.shipped;
        this.flags = builder.flags;
        this.variables = builder.variables;
        this.secret = builder.secret;
        this.outbound = builder.outbound;
        this.help = help;
    }

    /** Builds the declaration of a setting. {@link #help(String...)} completes the declaration. */
    public static final class Builder<T> {
        private final SettingTable table;
        private final String name;
        private final SettingType<T> type;
        private final String standard;
        private String shipped;
        private List<String> flags = List.of();
        private List<String> variables = List.of();
        private boolean secret;
        private boolean outbound;

        Builder(SettingTable table, String name, SettingType<T> type, String standard) {
            this.table = table;
            this.name = name;
            this.type = type;
            this.standard = standard;
            this.shipped = standard;
        }

        /** Sets the names of the setting's command-line option. The long name must come last. */
        public Builder<T> flag(String... names) {
            flags = List.of(names);
            return this;
        }

        /** Sets the environment variables for the setting, in order of decreasing precedence. */
        public Builder<T> variable(String... names) {
            variables = List.of(names);
            return this;
        }

        /** Sets the value that the shipped configuration file gives the setting, in place of its default. */
        public Builder<T> shippedAs(String value) {
            shipped = value;
            return this;
        }

        /** Marks the setting as a secret: its value is never shown, and is not accepted in a configuration file. */
        public Builder<T> secret() {
            secret = true;
            return this;
        }

        /**
         * Marks the setting as outbound: it makes the program run a command, or send credentials or data. A
         * configuration file may set it only if the user has named that file explicitly.
         */
        public Builder<T> outbound() {
            outbound = true;
            return this;
        }

        /** Completes the declaration with the lines of its help text, and adds the setting to its section. */
        public Setting<T> help(String... lines) {
            Setting<T> setting = new Setting<>(this, List.of(lines));
            table.add(setting);
            return setting;
        }
    }

    /** Returns the name of the setting's section (TOML table), such as {@code server}. */
    public String table() {
        return table;
    }

    /** Returns the setting's name within its section, such as {@code port}. */
    public String name() {
        return name;
    }

    /** Returns the setting's full name, such as {@code server.port}. */
    public String path() {
        return table + "." + name;
    }

    public SettingType<T> type() {
        return type;
    }

    /** Returns the default value as text. */
    public String standard() {
        return standard;
    }

    /** Returns the setting's value in the shipped configuration file, as text. */
    public String shipped() {
        return shipped;
    }

    /** Parses the text of the default value or the shipped value. Invalid text is a programming error. */
    public T declared(String text) {
        Optional<T> value = type.parse(text);
        if (value.isEmpty()) {
            throw new AssertionError(path() + " refuses its own default: " + text);
        }
        return value.get();
    }

    /** Returns the names of the setting's command-line option, or an empty list if it has none. */
    public List<String> flags() {
        return flags;
    }

    /** Returns the long name of the setting's option, or the setting's full name if it has no option. */
    public String flagName() {
        return flags.isEmpty() ? path() : flags.get(flags.size() - 1);
    }

    /** Returns the placeholder for the option's argument in the help, such as {@code SIZE}. */
    public String label() {
        String label = type.label();
        return label.isEmpty() ? name.substring(name.lastIndexOf('_') + 1).toUpperCase(Locale.ROOT) : label;
    }

    /** Returns the explicitly declared environment variables, in order of decreasing precedence. */
    public List<String> variables() {
        return variables;
    }

    /**
     * Returns the environment variables that the server reads: the declared ones, and then
     * {@code BLOCKDB_<SECTION>_<NAME>}.
     */
    public List<String> serverVariables() {
        List<String> names = new ArrayList<>(variables);
        String systematic = ("BLOCKDB_" + table + "_" + name).replace('.', '_').toUpperCase(Locale.ROOT);
        if (!names.contains(systematic)) {
            names.add(systematic);
        }
        return names;
    }

    /** Returns whether the value is a secret, which is never shown and is not accepted in a configuration file. */
    public boolean secret() {
        return secret;
    }

    /**
     * Returns whether the setting makes the program run a command, or send credentials or data. See
     * {@link Builder#outbound}.
     */
    public boolean outbound() {
        return outbound;
    }

    /** Returns the help text, split into lines. */
    public List<String> help() {
        return help;
    }

    /** Returns the help for the command-line option as one paragraph, followed by the default if there is one. */
    public String flagHelp() {
        return String.join(" ", help) + (standard.isEmpty() ? "" : " Default: " + standard + ".");
    }

    /** Returns the error message for the invalid value {@code found}. It omits the value if the setting is a secret. */
    public String refusal(String found) {
        return path() + " must be " + type.expected() + (secret ? "" : ", found " + found);
    }

    @Override
    public String toString() {
        return path();
    }
}
