package io.blockdb.settings;

/** The values that are in force in a program. */
public interface SettingValues {
    /** The value that the user gave, else the default. */
    <T> T get(Setting<T> setting);
}
