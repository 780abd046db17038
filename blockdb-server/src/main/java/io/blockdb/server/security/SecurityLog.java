package io.blockdb.server.security;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The security log of refused requests, logins, and changes to principals, rights, retention and holds. It is written
 * by a logger of its own, {@code io.blockdb.audit}, which can have a separate file. The only client input in it is the
 * path, and the names of tables and holds. Headers, queries and names that do not belong to a principal are left out,
 * because they may contain secrets: people type passwords into the name field.
 *
 * <p>Threading: any thread.
 */
public final class SecurityLog {
    /** The name of the logger. */
    public static final String LOGGER = "io.blockdb.audit";

    /** The name of the logger below it that records reads. */
    public static final String READS_LOGGER = LOGGER + ".reads";

    private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
    private static final int PATH_LENGTH_MAX = 200;

    /**
     * Records a refused request.
     *
     * @param who id of the principal that the caller was or claimed to be; empty: none
     */
    public void refused(RequestMetadata facts, int status, String who, String why) {
        LOG.warn(
                "refused status={} principal={} source={} request={} method={} path={} reason=\"{}\"",
                status,
                name(who),
                facts.source(),
                facts.id(),
                shown(facts.method()),
                shown(facts.path()),
                shown(why));
    }

    /**
     * Records an action.
     *
     * @param what the action and its object, named by id
     */
    public void done(RequestMetadata facts, String who, String what) {
        LOG.info(
                "done principal={} source={} request={} what=\"{}\"",
                name(who),
                facts.source(),
                facts.id(),
                shown(what));
    }

    static String name(String who) {
        return who.isEmpty() ? "-" : who;
    }

    /** Writes text on one line and limits its length, so that nobody can forge a line of the trail. */
    private static String shown(String text) {
        StringBuilder shown = new StringBuilder();
        text.codePoints().limit(PATH_LENGTH_MAX).forEach(c -> {
            if (c == '"'
                    || c == '\\'
                    || Character.isISOControl(c)
                    || Character.getType(c) == Character.SURROGATE
                    || Character.getType(c) == Character.LINE_SEPARATOR
                    || Character.getType(c) == Character.PARAGRAPH_SEPARATOR) {
                shown.append("\\u%04x".formatted(c));
            } else {
                shown.appendCodePoint(c);
            }
        });
        return shown.toString();
    }
}
