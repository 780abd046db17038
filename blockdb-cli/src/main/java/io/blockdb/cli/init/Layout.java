package io.blockdb.cli.init;

import java.util.Set;

/** The names of the files that {@code init} writes. A renewal reads them years later, so they never change. */
final class Layout {
    // In the folder of a server
    static final String SETTINGS = "blockdb.toml";
    static final String DATA = "data";
    static final String CERTIFICATE = "tls.pem";
    static final String KEY = "tls.key";
    static final String BACKUP_KEY = "backup.key";
    static final String CLUSTER_SECRET = "cluster.secret";

    /** In the folder of a server, and in {@link #KEEP}. */
    static final String AUTHORITY = "ca.pem";

    /** The folder to keep in another place. It has a copy of each server's folder without the data, and these files. */
    static final String KEEP = "keep";

    static final String AUTHORITY_KEY = "ca.key";
    static final String ADMIN_TOKEN = "admin.token";
    static final String SIGNING_KEYS = "signing-keys";
    static final String PUBLIC_KEYS = "blockdb.vkey";

    /** The folder in which all files stay until they are complete. */
    static final String STAGE = "unfinished-init";

    /** The names that stand beside those of the members. */
    static final Set<String> RESERVED =
            Set.of(KEEP, STAGE, AUTHORITY, AUTHORITY_KEY, ADMIN_TOKEN, SIGNING_KEYS, PUBLIC_KEYS);

    private Layout() {}
}
