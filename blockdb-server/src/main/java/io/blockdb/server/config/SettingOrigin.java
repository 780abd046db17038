package io.blockdb.server.config;

/**
 * Where the value of a setting comes from.
 *
 * @param source the kind of source
 * @param where the source as shown to the user: {@code --port}, {@code BLOCKDB_HOST} or {@code blockdb.toml:12:8}
 */
record SettingOrigin(Source source, String where) {
    /** The kinds of source, in order of decreasing precedence. */
    enum Source {
        FLAG,
        ENVIRONMENT,
        FILE,
        DEFAULT
    }

    static final SettingOrigin STANDARD = new SettingOrigin(Source.DEFAULT, "default");

    static SettingOrigin given(String flag) {
        return new SettingOrigin(Source.FLAG, flag);
    }

    static SettingOrigin environment(String variable) {
        return new SettingOrigin(Source.ENVIRONMENT, variable);
    }

    static SettingOrigin file(String position) {
        return new SettingOrigin(Source.FILE, position);
    }
}
