package io.blockdb.server.config;

import io.blockdb.settings.Setting;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Settings combined from flags, environment, file and defaults.
 *
 * <p>Threading: immutable.
 */
public final class LoadedConfig {
    private final ServerConfig config;
    private final @Nullable Path file;
    private final List<String> notes;
    private final GivenValues values;

    /** Takes over the values, which must not change afterwards. */
    LoadedConfig(GivenValues values, Map<String, String> variables, @Nullable Path file, List<String> notes) {
        this.config = new ServerConfig(values, variables);
        this.file = file;
        this.notes = List.copyOf(notes);
        this.values = values;
    }

    /** The settings in force. */
    public ServerConfig config() {
        return config;
    }

    /** The file that was read; null: there was none. */
    public @Nullable Path file() {
        return file;
    }

    /** Hints about probable mistakes, one sentence each, such as a variable whose name is nearly a setting's. */
    public List<String> notes() {
        return notes;
    }

    /** The settings in force in the format of the settings file, each with its origin. Secrets are not included. */
    public String effective() {
        return ConfigText.effective(values);
    }

    /** The full names of the settings whose values differ from the other's. */
    public List<String> differences(LoadedConfig other) {
        return Settings.ALL.stream()
                .filter(setting -> !values.get(setting).equals(other.values.get(setting)))
                .map(Setting::path)
                .toList();
    }
}
