package io.blockdb.server.security;

import io.blockdb.server.config.AuthSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingValues;
import java.util.Map;

/** Authentication with logins of two hours, a lockout after three failures, and fewer rounds than a server accepts. */
final class QuickAuthSettings implements SettingValues {
    static final int ROUNDS = 1000;

    private final ServerConfig config = ServerConfig.of(
            Map.of("auth.enabled", "true", "auth.session_duration_hours", "2", "auth.lockout_failures", "3"));

    @Override
    @SuppressWarnings("unchecked") // T is Integer for that setting
    public <T> T get(Setting<T> setting) {
        return setting.equals(AuthSettings.PASSWORD_ROUNDS) ? (T) Integer.valueOf(ROUNDS) : config.get(setting);
    }
}
