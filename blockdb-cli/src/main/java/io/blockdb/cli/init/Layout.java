package io.blockdb.cli.init;

import java.util.Set;

/**
 * The names of the files and directories that {@code init} writes. They must never change, because {@code init --renew}
 * reads them years later.
 */
final class Layout {
    // Files in a server's directory
    static final String SETTINGS = "blockdb.toml";
    static final String DATA = "data";
    static final String CERTIFICATE = "tls.pem";
    static final String KEY = "tls.key";
    static final String BACKUP_KEY = "backup.key";
    static final String CLUSTER_SECRET = "cluster.secret";

    /** The CA's certificate, which is stored in each server's directory and in {@link #KEEP}. */
    static final String AUTHORITY = "ca.pem";

    /**
     * The directory that the operator must move to secure storage. It has a copy of each server's directory without the
     * data, and the files named by the next four constants.
     */
    static final String KEEP = "keep";

    static final String AUTHORITY_KEY = "ca.key";
    static final String ADMIN_TOKEN = "admin.token";
    static final String SIGNING_KEYS = "signing-keys";
    static final String PUBLIC_KEYS = "blockdb.vkey";

    /** The staging directory, in which all files stay until they are complete. */
    static final String STAGE = "unfinished-init";

    /**
     * The names that a member cannot have, because its directory would clash with a file or directory of {@code init}.
     */
    static final Set<String> RESERVED =
            Set.of(KEEP, STAGE, AUTHORITY, AUTHORITY_KEY, ADMIN_TOKEN, SIGNING_KEYS, PUBLIC_KEYS);

    private Layout() {}
}
