package io.blockdb.settings;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A setting: everything that the programs know about it. {@link SettingTable#declare} makes one.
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

    /** A declaration that has not ended yet. */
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

        /** Gives it a command-line option. The long name comes last. */
        public Builder<T> flag(String... names) {
            flags = List.of(names);
            return this;
        }

        /** Gives it variables of the environment. Each overrides those after it. */
        public Builder<T> variable(String... names) {
            variables = List.of(names);
            return this;
        }

        /** Gives it another value than its default in the shipped settings file. */
        public Builder<T> shippedAs(String value) {
            shipped = value;
            return this;
        }

        /** Its value is never shown, and cannot be in a settings file. */
        public Builder<T> secret() {
            secret = true;
            return this;
        }

        /**
         * It makes the program run a command, or send a token or data. So only a file that the user names may set it.
         */
        public Builder<T> outbound() {
            outbound = true;
            return this;
        }

        /** Ends the declaration with the lines that explain the setting to users, and adds it to its table. */
        public Setting<T> help(String... lines) {
            Setting<T> setting = new Setting<>(this, List.of(lines));
            table.add(setting);
            return setting;
        }
    }

    /** The name of its table: {@code server}. */
    public String table() {
        return table;
    }

    /** Its name in that table: {@code port}. */
    public String name() {
        return name;
    }

    /** Its full name: {@code server.port}. */
    public String path() {
        return table + "." + name;
    }

    public SettingType<T> type() {
        return type;
    }

    /** Its default, as text. */
    public String standard() {
        return standard;
    }

    /** Its value in the shipped settings file, as text. */
    public String shipped() {
        return shipped;
    }

    /** Parses {@link #standard} or {@link #shipped}. */
    public T declared(String text) {
        Optional<T> value = type.parse(text);
        if (value.isEmpty()) {
            throw new AssertionError(path() + " refuses its own default: " + text);
        }
        return value.get();
    }

    /** The names of its command-line option; empty: it has none. */
    public List<String> flags() {
        return flags;
    }

    /** The long name of its option; its full name if it has no option. */
    public String flagName() {
        return flags.isEmpty() ? path() : flags.get(flags.size() - 1);
    }

    /** What the help calls the value of its option: {@code SIZE}. */
    public String label() {
        String label = type.label();
        return label.isEmpty() ? name.substring(name.lastIndexOf('_') + 1).toUpperCase(Locale.ROOT) : label;
    }

    /** The variables that its declaration names. */
    public List<String> variables() {
        return variables;
    }

    /** The variables that the server reads: those of its declaration, then the one that is made of table and name. */
    public List<String> serverVariables() {
        List<String> names = new ArrayList<>(variables);
        String systematic = ("BLOCKDB_" + table + "_" + name).replace('.', '_').toUpperCase(Locale.ROOT);
        if (!names.contains(systematic)) {
            names.add(systematic);
        }
        return names;
    }

    /** See {@link Builder#secret}. */
    public boolean secret() {
        return secret;
    }

    /** See {@link Builder#outbound}. */
    public boolean outbound() {
        return outbound;
    }

    /** The lines that explain it, in whole sentences. */
    public List<String> help() {
        return help;
    }

    /** The help of its option: one paragraph that ends with the default. */
    public String flagHelp() {
        return String.join(" ", help) + (standard.isEmpty() ? "" : " Default: " + standard + ".");
    }

    /** Says that it does not accept a value. The message leaves out a secret. */
    public String refusal(String found) {
        return path() + " must be " + type.expected() + (secret ? "" : ", found " + found);
    }

    @Override
    public String toString() {
        return path();
    }
}
