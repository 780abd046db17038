package io.blockdb.access;

import io.blockdb.base.TableName;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A user or service account with access to the database. Its {@code may…} methods are the only definition of what each
 * role allows.
 *
 * <p>Immutable.
 *
 * @param id 16 lower-case hex digits, random and never reused. The id is recorded as the author of the principal's
 *     writes, and reveals nothing about the person
 * @param name the login name, 1 to 128 bytes of UTF-8; unique among the active principals, except among those that use
 *     single sign-on
 * @param active false once the principal has been removed, which is permanent and ends all its permissions
 * @param grants the principal's grants, sorted and without duplicates; empty after removal
 */
public record Principal(String id, String name, boolean active, List<Grant> grants) {
    /** Maximum number of grants of a principal. */
    public static final int GRANTS_MAX = 100;

    /** Maximum length of a name in bytes of UTF-8. */
    public static final int NAME_LENGTH_MAX = 128;

    private static final Pattern ID = Pattern.compile("[0-9a-f]{16}");

    /**
     * Validates the components, and sorts and deduplicates the grants.
     *
     * @throws IllegalArgumentException if the id or the name is invalid, or there are more than {@link #GRANTS_MAX}
     *     grants
     */
    public Principal {
        checkId(id);
        checkName(name);
        grants = sorted(grants);
        if (grants.size() > GRANTS_MAX) {
            throw new IllegalArgumentException("a principal can have at most " + GRANTS_MAX + " grants, '" + name
                    + "' would have " + grants.size() + ": grant the role in all tables instead");
        }
    }

    /** Creates an active principal. */
    public static Principal of(String id, String name, Collection<Grant> grants) {
        return new Principal(id, name, true, List.copyOf(grants));
    }

    private static List<Grant> sorted(Collection<Grant> grants) {
        return List.copyOf(new TreeSet<>(grants));
    }

    /**
     * Checks the format of a principal's or token's id.
     *
     * @throws IllegalArgumentException unless the string consists of 16 lower-case hex digits
     */
    public static void checkId(String id) {
        if (!isId(id)) {
            throw new IllegalArgumentException("'" + id + "' is not a valid id: expected 16 of the digits 0-9, a-f");
        }
    }

    /** Returns whether a string has the format of an id: 16 lower-case hex digits. */
    public static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    /**
     * Checks that a string is a valid principal name: 1 to 128 bytes of UTF-8, without colons or control characters,
     * and without white space at either end.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static void checkName(String name) {
        byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
        if (utf8.length == 0 || utf8.length > NAME_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "a principal's name must have 1 to " + NAME_LENGTH_MAX + " bytes, but this one has " + utf8.length);
        }
        if (!new String(utf8, StandardCharsets.UTF_8).equals(name)) {
            throw new IllegalArgumentException("a principal's name must be valid Unicode, but has a lone surrogate");
        }
        if (name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("a principal's name must not have control characters");
        }
        if (name.indexOf(':') >= 0 || !name.equals(name.strip())) {
            throw new IllegalArgumentException(
                    "a principal's name must not contain a colon, or begin or end with white space: '" + name + "'");
        }
    }

    /** Returns whether a string is a valid principal name, as defined by {@link #checkName}. */
    public static boolean isName(String text) {
        try {
            checkName(text);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns a copy of this principal with its grants replaced. This does not change the database. */
    public Principal with(Collection<Grant> changed) {
        return new Principal(id, name, active, List.copyOf(changed));
    }

    /**
     * Returns a copy of this principal that is marked as removed, and has no grants. This does not change the database.
     */
    public Principal removed() {
        return new Principal(id, name, false, List.of());
    }

    /**
     * Returns whether this principal may read a table's values. System tables require the role auditor or admin, and
     * nobody may read a {@linkplain TableName#isWithheld withheld} table.
     */
    public boolean mayRead(TableName table) {
        if (table.isWithheld()) {
            return false;
        }
        return isAdmin() || (table.isSystem() ? has(Role.AUDITOR) : covers(Role.READER, table));
    }

    /** Returns whether this principal may write to a table. Nobody may write to a system table. */
    public boolean mayWrite(TableName table) {
        return !table.isSystem() && (isAdmin() || covers(Role.WRITER, table));
    }

    /**
     * Returns whether this principal may read block headers, and the metadata (leaf data) and proofs of the entries in
     * all tables.
     */
    public boolean mayAudit() {
        return isAdmin() || has(Role.AUDITOR);
    }

    /** Returns whether this principal is active and has the role {@link Role#ADMIN}, which includes all others. */
    public boolean isAdmin() {
        return has(Role.ADMIN);
    }

    private boolean has(Role role) {
        return active && grants.contains(Grant.of(role));
    }

    private boolean covers(Role role, TableName table) {
        if (!active) {
            return false;
        }
        for (Grant grant : grants) {
            if (grant.covers(role, table)) {
                return true;
            }
        }
        return false;
    }
}
