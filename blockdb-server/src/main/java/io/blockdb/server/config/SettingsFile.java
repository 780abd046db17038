package io.blockdb.server.config;

import io.blockdb.base.Spelling;
import io.blockdb.settings.Setting;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import org.tomlj.TomlArray;
import org.tomlj.TomlParseError;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlPosition;
import org.tomlj.TomlTable;

/** Parses a TOML configuration file, and reports each error with its line and column. */
final class SettingsFile {
    private static final long SIZE_MAX = 1 << 20;
    private static final int SYNTAX_ERRORS_SHOWN = 10;

    private final String name;
    private final GivenValues values;
    private final ConfigErrors configErrors;

    private SettingsFile(String name, GivenValues values, ConfigErrors configErrors) {
        this.name = name;
        this.values = values;
        this.configErrors = configErrors;
    }

    /**
     * Adds the file's settings to {@code values}, and its errors to {@code configErrors}.
     *
     * @throws IOException if the file cannot be read
     */
    static void read(Path file, GivenValues values, ConfigErrors configErrors) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException(file + " is a directory; expected a configuration file");
        }
        if (Files.size(file) > SIZE_MAX) {
            configErrors.add(file.toString(), "larger than 1 MB: not a configuration file");
            return;
        }
        String text;
        try {
            text = ConfigTextDecoder.decode(Files.readAllBytes(file));
        } catch (CharacterCodingException e) {
            configErrors.add(file.toString(), String.valueOf(e.getMessage()));
            return;
        }
        new SettingsFile(file.toString(), values, configErrors).read(text);
    }

    private void read(String text) {
        TomlParseResult toml = Toml.parse(text);
        if (toml.hasErrors()) {
            // Nothing else is checked after a syntax error: the parser may have put later lines into the wrong table.
            List<TomlParseError> errors = toml.errors();
            for (TomlParseError error : errors.subList(0, Math.min(SYNTAX_ERRORS_SHOWN, errors.size()))) {
                configErrors.add(location(error.position()), String.valueOf(error.getMessage()));
            }
            return;
        }
        for (String section : toml.keySet()) {
            Object value = toml.get(List.of(section));
            if (value instanceof TomlTable table && Settings.tableNames().contains(section)) {
                table(section, table);
            } else if (value instanceof TomlTable) {
                unknownTable(section, toml.inputPositionOf(List.of(section)));
            } else if (Settings.tableNames().contains(section)) {
                configErrors.add(
                        location(toml.inputPositionOf(List.of(section))),
                        section + " must be a table: [" + section + "]");
            } else {
                outsideOfTables(section, toml.inputPositionOf(List.of(section)));
            }
        }
    }

    private void table(String section, TomlTable table) {
        for (String key : table.keySet()) {
            Object value = table.get(List.of(key));
            if (value instanceof TomlTable inner && Settings.tableNames().contains(section + "." + key)) {
                table(section + "." + key, inner);
            } else {
                setting(section, key, value, table.inputPositionOf(List.of(key)));
            }
        }
    }

    private void setting(String section, String key, @Nullable Object value, @Nullable TomlPosition position) {
        String where = location(position);
        Setting<?> setting = Settings.named(section + "." + key);
        if (setting == null || value == null) {
            configErrors.unknown(where, section + "." + key);
        } else if (setting.secret()) {
            configErrors.add(
                    where,
                    setting.path() + " is a secret and cannot be set in this file: set "
                            + setting.serverVariables().get(0) + ", or name a file in " + setting.path() + "_file");
        } else {
            Object plain = value instanceof TomlArray array ? array.toList() : value;
            values.putToml(setting, plain, shown(value), SettingOrigin.file(where), configErrors);
        }
    }

    private void unknownTable(String section, @Nullable TomlPosition position) {
        String nearest = Spelling.nearest(section, Settings.tableNames());
        configErrors.add(
                location(position),
                "unknown table [" + section + "]"
                        + (nearest == null ? "" : " (did you mean [" + nearest + "]?)")
                        + "; there are [" + String.join("], [", Settings.tableNames()) + "]");
    }

    /**
     * Reports a key that precedes all section headers. If a setting has that name, the error says which section it
     * belongs in.
     */
    private void outsideOfTables(String key, @Nullable TomlPosition position) {
        List<String> tables = Settings.ALL.stream()
                .filter(setting -> setting.name().equals(key))
                .map(setting -> "[" + setting.table() + "]")
                .toList();
        if (tables.isEmpty()) {
            configErrors.unknown(location(position), key);
        } else {
            configErrors.add(
                    location(position),
                    "'" + key + "' is outside of any table; it belongs under " + String.join(" or ", tables));
        }
    }

    private static String shown(Object value) {
        if (value instanceof TomlTable) {
            return "a table";
        }
        if (value instanceof TomlArray array) {
            return array.toJson().strip().replaceAll("\\s+", " ");
        }
        return value instanceof String text ? ConfigText.toml(text) : value.toString();
    }

    private String location(@Nullable TomlPosition position) {
        return position == null ? name : name + ":" + position.line() + ":" + position.column();
    }
}
