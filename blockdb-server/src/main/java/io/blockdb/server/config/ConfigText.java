package io.blockdb.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Writes settings as text: the default file, the shipped file, and the settings in force. */
final class ConfigText {
    private static final List<String> HEAD = List.of(
            "# The settings of blockdb-server, each with its default and an explanation.",
            "#",
            "# A command-line flag overrides the environment, the environment overrides this file, and this file overrides",
            "# the default. The server reads the file that --config or BLOCKDB_CONFIG names, else blockdb.toml in its working",
            "# directory. Every setting also has an environment variable made of BLOCKDB_, its table and its name, such as",
            "# BLOCKDB_LIMITS_BODY_SIZE. Other flags and variables are listed with the setting.",
            "#",
            "# Sizes are bytes or text such as \"64MB\" (1 KB is 1,024 bytes). Times are text such as \"500ms\", \"30s\", \"12h\".",
            "# A leading ~/ in a path is the home directory of the user that runs the server.",
            "# 'blockdb-server --check-config' finds mistakes in this file, '--print-config' shows which settings are in force.");

    private static final Map<String, String> ABOUT = Map.ofEntries(
            Map.entry("server", "Address and HTTP."),
            Map.entry("tls", "Certificates. SIGHUP reloads the files."),
            Map.entry("database", "The data directory and the storage engine."),
            Map.entry("backup", "The continuous backup."),
            Map.entry("auth", "Authentication and lockout."),
            Map.entry("limits", "Limits on what a client can make the server store, read or wait for."),
            Map.entry("logging", "What is logged, and where."),
            Map.entry("anchors", "Checkpoints that others keep protect against the operator. See docs/anchors.md."),
            Map.entry("witness", "This server as a witness for other logs. See docs/witnesses.md."),
            Map.entry("cluster", "This node and its peers."),
            Map.entry("redis", "The protocol of Redis."));

    private ConfigText() {}

    static String defaults() {
        return file(Setting::standard);
    }

    static String shipped() {
        return file(Setting::shipped);
    }

    private static String file(Function<Setting<?>, String> value) {
        List<String> lines = new ArrayList<>(HEAD);
        for (String section : Settings.sections()) {
            lines.add("");
            lines.add("# " + ABOUT.get(section));
            lines.add("[" + section + "]");
            for (Setting<?> setting : Settings.ALL) {
                if (setting.section().equals(section) && !setting.secret()) {
                    lines.add("");
                    setting.purpose().forEach(line -> lines.add("# " + line));
                    String also = also(setting);
                    if (!also.isEmpty()) {
                        lines.add("# Also " + also + ".");
                    }
                    if (!value.apply(setting).equals(setting.standard())) {
                        lines.add("# The default is " + literal(setting, setting.standard())
                                + ", so that you can try a server without a settings file.");
                    }
                    lines.add(setting.name() + " = " + literal(setting, value.apply(setting)));
                }
            }
        }
        return String.join("\n", lines) + "\n";
    }

    private static String also(Setting<?> setting) {
        List<String> names = new ArrayList<>(setting.flags());
        names.addAll(setting.variables());
        return String.join(", ", names);
    }

    private static <T> String literal(Setting<T> setting, String text) {
        return setting.kind().print().apply(SettingValues.standard(setting, text));
    }

    static String effective(SettingValues values) {
        List<String> lines = new ArrayList<>();
        for (String section : Settings.sections()) {
            lines.add((lines.isEmpty() ? "" : "\n") + "[" + section + "]");
            for (Setting<?> setting : Settings.ALL) {
                if (!setting.section().equals(section)) {
                    continue;
                }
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
