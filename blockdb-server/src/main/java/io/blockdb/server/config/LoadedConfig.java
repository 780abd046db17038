package io.blockdb.server.config;

import io.blockdb.settings.Setting;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link ConfigReader#read}: the effective configuration, the origin of each value, and hints for the
 * user.
 *
 * <p>Threading: immutable.
 */
public final class LoadedConfig {
    private final ServerConfig config;
    private final @Nullable Path file;
    private final List<String> notes;
    private final GivenValues values;

    /** Takes ownership of {@code values}, which must not be modified afterwards. */
    LoadedConfig(GivenValues values, Map<String, String> variables, @Nullable Path file, List<String> notes) {
        this.config = new ServerConfig(values, variables);
        this.file = file;
        this.notes = List.copyOf(notes);
        this.values = values;
    }

    /** Returns the effective configuration. */
    public ServerConfig config() {
        return config;
    }

    /** Returns the configuration file that was read, or null if there was none. */
    public @Nullable Path file() {
        return file;
    }

    /** Returns hints about probable mistakes, one sentence each, such as a misspelt environment variable. */
    public List<String> notes() {
        return notes;
    }

    /** Returns the effective configuration as TOML, with each value's origin in a comment. Secrets are omitted. */
    public String effective() {
        return ConfigText.effective(values);
    }

    /** Returns the full names of the settings whose values differ from those in {@code other}. */
    public List<String> differences(LoadedConfig other) {
        return Settings.ALL.stream()
                .filter(setting -> !values.get(setting).equals(other.values.get(setting)))
                .map(Setting::path)
                .toList();
    }
}
