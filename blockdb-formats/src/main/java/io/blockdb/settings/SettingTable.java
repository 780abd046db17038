package io.blockdb.settings;

import java.util.ArrayList;
import java.util.List;

/**
 * A section of the configuration file (a TOML table), such as {@code [limits]}. It collects its settings in declaration
 * order.
 *
 * <p>Threading: filled by the static initialiser of the class that declares it. Any thread may read it afterwards.
 */
public final class SettingTable {
    private final String name;
    private final String about;
    private final List<Setting<?>> settings = new ArrayList<>();

    /**
     * Creates an empty section.
     *
     * @param about a sentence that describes the section in the generated configuration file
     */
    public SettingTable(String name, String about) {
        this.name = name;
        this.about = about;
    }

    /**
     * Begins the declaration of a setting, which {@link Setting.Builder#help} completes.
     *
     * @param defaultText the default value, written as in an environment variable
     */
    public <T> Setting.Builder<T> declare(String settingName, SettingType<T> type, String defaultText) {
        return new Setting.Builder<>(this, settingName, type, defaultText);
    }

    void add(Setting<?> setting) {
        settings.add(setting);
    }

    public String name() {
        return name;
    }

    public String about() {
        return about;
    }

    public List<Setting<?>> settings() {
        return List.copyOf(settings);
    }
}
