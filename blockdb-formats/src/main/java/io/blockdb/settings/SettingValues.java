package io.blockdb.settings;

/** The effective values of a program's settings. */
public interface SettingValues {
    /** Returns the value that the user has given for the setting, or else its default. */
    <T> T get(Setting<T> setting);
}
