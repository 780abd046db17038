package io.blockdb.server.security;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The security log, which records denied requests, logins, leadership transfers, and changes to principals,
 * permissions, retention and legal holds. It uses its own logger, {@code io.blockdb.audit}, which can have a separate
 * file.
 *
 * <p>The only client input that it records is the request path and the names of tables and holds. Headers, query
 * strings and unknown login names are omitted, because they may contain secrets: people type passwords into the name
 * field.
 *
 * <p>Threading: thread-safe.
 */
public final class SecurityLog {
    /** The name of the security log's logger. */
    public static final String LOGGER = "io.blockdb.audit";

    /** The name of the child logger for the read audit log. */
    public static final String READS_LOGGER = LOGGER + ".reads";

    private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
    private static final int PATH_LENGTH_MAX = 200;

    /**
     * Records a denied request.
     *
     * @param who the id of the principal that the caller was or claimed to be; empty if there is none
     */
    public void refused(RequestMetadata request, int status, String who, String why) {
        LOG.warn(
                "refused status={} principal={} source={} request={} method={} path={} reason=\"{}\"",
                status,
                name(who),
                request.source(),
                request.id(),
                escaped(request.method()),
                escaped(request.path()),
                escaped(why));
    }

    /**
     * Records a successful login or administrative change.
     *
     * @param who the id of the acting principal; empty if there is none
     * @param what describes the action, naming principals and tokens by their ids
     */
    public void done(RequestMetadata request, String who, String what) {
        LOG.info(
                "done principal={} source={} request={} what=\"{}\"",
                name(who),
                request.source(),
                request.id(),
                escaped(what));
    }

    static String name(String who) {
        return who.isEmpty() ? "-" : who;
    }

    /**
     * Truncates a string and escapes its quotes, backslashes and control characters, so that client input cannot forge
     * a log line.
     */
    private static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        text.codePoints().limit(PATH_LENGTH_MAX).forEach(c -> {
            if (c == '"'
                    || c == '\\'
                    || Character.isISOControl(c)
                    || Character.getType(c) == Character.SURROGATE
                    || Character.getType(c) == Character.LINE_SEPARATOR
                    || Character.getType(c) == Character.PARAGRAPH_SEPARATOR) {
                escaped.append("\\u%04x".formatted(c));
            } else {
                escaped.appendCodePoint(c);
            }
        });
        return escaped.toString();
    }
}
