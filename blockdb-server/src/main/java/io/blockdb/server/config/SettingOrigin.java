package io.blockdb.server.config;

/**
 * Where a value comes from.
 *
 * @param source the kind of source
 * @param where the source as a user knows it: {@code --port}, {@code BLOCKDB_HOST}, {@code blockdb.toml:12:8}
 */
record SettingOrigin(Source source, String where) {
    /** The kinds of sources, the ones that override the others first. */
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
