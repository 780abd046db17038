package io.blockdb.server.config;

import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.tomlj.Toml;

/**
 * Renders settings as TOML: the file of defaults, the file that ships with the distribution, and the effective
 * configuration.
 */
final class ConfigText {
    private static final List<String> HEAD = List.of(
            "# Configuration file for blockdb-server, listing every setting with its default.",
            "#",
            "# A command-line flag overrides the environment, the environment overrides this file, and this file overrides",
            "# the default. The server reads the file given by --config or BLOCKDB_CONFIG, or else blockdb.toml in its working",
            "# directory. Every setting also has an environment variable of the form BLOCKDB_<SECTION>_<NAME>, such as",
            "# BLOCKDB_LIMITS_BODY_SIZE. Other flags and variables are listed with the setting.",
            "#",
            "# Sizes are bytes or text such as \"64MB\" (1 KB is 1,024 bytes). Durations are text such as \"500ms\", \"30s\", \"12h\".",
            "# A leading ~/ in a path is the home directory of the user that runs the server.",
            "# 'blockdb-server --check-config' validates this file, and '--print-config' shows the effective settings.");

    private ConfigText() {}

    static String defaults() {
        return file(Setting::standard);
    }

    static String shipped() {
        return file(Setting::shipped);
    }

    private static String file(Function<Setting<?>, String> value) {
        List<String> lines = new ArrayList<>(HEAD);
        for (SettingTable table : Settings.TABLES) {
            lines.add("");
            lines.add("# " + table.about());
            lines.add("[" + table.name() + "]");
            for (Setting<?> setting : table.settings()) {
                if (!setting.secret()) {
                    lines.add("");
                    setting.help().forEach(line -> lines.add("# " + line));
                    String alternatives = flagsAndVariables(setting);
                    if (!alternatives.isEmpty()) {
                        lines.add("# Also " + alternatives + ".");
                    }
                    if (!value.apply(setting).equals(setting.standard())) {
                        lines.add("# The default is " + literal(setting, setting.standard())
                                + ", so that you can try a server without a configuration file.");
                    }
                    lines.add(setting.name() + " = " + literal(setting, value.apply(setting)));
                }
            }
        }
        return String.join("\n", lines) + "\n";
    }

    private static String flagsAndVariables(Setting<?> setting) {
        List<String> names = new ArrayList<>(setting.flags());
        names.addAll(setting.variables());
        return String.join(", ", names);
    }

    static <T> String literal(Setting<T> setting, String text) {
        return toml(setting.type().toFile(setting.declared(text)));
    }

    /** Formats a string, number, boolean or list as a TOML value. */
    static String toml(Object value) {
        if (value instanceof List<?> list) {
            return list.stream().map(ConfigText::toml).collect(Collectors.joining(", ", "[", "]"));
        }
        return value instanceof String text ? "\"" + Toml.tomlEscape(text) + "\"" : value.toString();
    }

    static String effective(GivenValues values) {
        List<String> lines = new ArrayList<>();
        for (SettingTable table : Settings.TABLES) {
            lines.add((lines.isEmpty() ? "" : "\n") + "[" + table.name() + "]");
            for (Setting<?> setting : table.settings()) {
                SettingOrigin origin = values.origin(setting);
                String text = values.print(setting);
                if (text != null) {
                    lines.add("%-40s # %s".formatted(setting.name() + " = " + text, origin.where()));
                } else if (!origin.equals(SettingOrigin.STANDARD)) {
                    lines.add("%-40s # %s".formatted("# " + setting.name() + " is set, but not shown", origin.where()));
                }
            }
        }
        return String.join("\n", lines) + "\n";
    }
}
