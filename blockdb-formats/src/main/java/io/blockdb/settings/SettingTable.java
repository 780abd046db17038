package io.blockdb.settings;

import java.util.ArrayList;
import java.util.List;

/**
 * A group of settings, such as the table {@code [limits]} of the settings file. It collects them in the order of their
 * declaration.
 *
 * <p>Threading: the class that owns a table fills it while it is initialized. Then any thread may read it.
 */
public final class SettingTable {
    private final String name;
    private final String about;
    private final List<Setting<?>> settings = new ArrayList<>();

    /** @param about a sentence that says what the settings concern */
    public SettingTable(String name, String about) {
        this.name = name;
        this.about = about;
    }

    /**
     * Begins the declaration of a setting, which {@link Setting.Builder#help} ends.
     *
     * @param standard its default, written as in a variable of the environment
     */
    public <T> Setting.Builder<T> declare(String settingName, SettingType<T> type, String standard) {
        return new Setting.Builder<>(this, settingName, type, standard);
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
