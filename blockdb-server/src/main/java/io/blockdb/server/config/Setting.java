package io.blockdb.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A setting: everything that the program knows about it.
 *
 * @param section its TOML table, such as {@code server}
 * @param name its name in that table, such as {@code port}
 * @param kind how its values are written
 * @param standard its default, as text
 * @param shipped its value in the shipped file, as text; the default unless {@link #shippedAs} changes it
 * @param flags names of its command-line option; empty: it has none
 * @param variables additional environment variables, which override the one that every setting has
 * @param secret whether its value is never shown, and cannot be set in a settings file
 * @param purpose the lines that explain it to the user, in whole sentences
 */
record Setting<T>(
        String section,
        String name,
        SettingType<T> kind,
        String standard,
        String shipped,
        List<String> flags,
        List<String> variables,
        boolean secret,
        List<String> purpose) {

    Setting(String section, String name, SettingType<T> kind, String standard, String... purpose) {
        this(section, name, kind, standard, standard, List.of(), List.of(), false, List.of(purpose));
    }

    /** A copy with a command-line option. */
    Setting<T> flag(String... names) {
        return new Setting<>(section, name, kind, standard, shipped, List.of(names), variables, secret, purpose);
    }

    /** A copy with additional environment variables. */
    Setting<T> variable(String... names) {
        return new Setting<>(section, name, kind, standard, shipped, flags, List.of(names), secret, purpose);
    }

    /** A copy with another value in the shipped file. */
    Setting<T> shippedAs(String value) {
        return new Setting<>(section, name, kind, standard, value, flags, variables, secret, purpose);
    }

    /** A copy that is a secret. */
    Setting<T> asSecret() {
        return new Setting<>(section, name, kind, standard, shipped, flags, variables, true, purpose);
    }

    /** The name of its option in messages: the long one. */
    String flagName() {
        return flags.isEmpty() ? path() : flags.get(flags.size() - 1);
    }

    /** Whether its option takes no value and turns the setting off. */
    boolean turnedOffByFlag() {
        return flagName().startsWith("--disable-");
    }

    /** Its full name: {@code server.port}. */
    String path() {
        return section + "." + name;
    }

    /** All environment variables that set it, the one that overrides the others first. */
    List<String> environment() {
        List<String> names = new ArrayList<>(variables);
        String systematic = "BLOCKDB_" + section.toUpperCase(Locale.ROOT) + "_" + name.toUpperCase(Locale.ROOT);
        if (!names.contains(systematic)) {
            names.add(systematic);
        }
        return names;
    }
}
