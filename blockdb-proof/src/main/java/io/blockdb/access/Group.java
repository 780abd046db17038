package io.blockdb.access;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A group at a single sign-on provider. A user is a member if their token lists the group in a claim.
 *
 * @param issuer the {@code iss} claim of the tokens
 * @param claim the name of the claim that lists the groups. Dots select nested fields, as in {@code realm_access.roles}
 * @param value the group's name, exactly as it appears in that claim
 */
public record Group(String issuer, String claim, String value) {
    /** The name of the claim in which most providers list groups. */
    public static final String USUAL_CLAIM = "groups";

    private static final int LENGTH_MAX = 1024;

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException unless the issuer and the claim have 1 to 255 printable ASCII characters, and
     *     the value has 1 to 1,024 bytes of UTF-8 without control characters
     */
    public Group {
        Identity.check("issuer", issuer);
        Identity.check("claim", claim);
        if (value.isEmpty()
                || value.getBytes(StandardCharsets.UTF_8).length > LENGTH_MAX
                || value.codePoints()
                        .anyMatch(c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE)) {
            throw new IllegalArgumentException(
                    "the group must have 1 to " + LENGTH_MAX + " bytes of text without control characters");
        }
    }

    /**
     * Returns whether a token's claims show membership of this group: the issuer matches, and the claim is the group's
     * name or a list that contains it.
     */
    public boolean isIn(Map<String, ?> claims) {
        Object found = valueAt(claims, claim);
        return issuer.equals(claims.get("iss"))
                && (found instanceof Collection<?> list ? list.contains(value) : value.equals(found));
    }

    /**
     * Looks up a dotted path in nested claims, and returns null if it is absent. A claim's name may itself contain
     * dots, as a URL does, so the longest matching name is tried first.
     */
    private static @Nullable Object valueAt(Map<?, ?> object, String path) {
        Object found = object.get(path);
        for (int dot = path.lastIndexOf('.'); found == null && dot >= 0; dot = path.lastIndexOf('.', dot - 1)) {
            if (object.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
                found = valueAt(inner, path.substring(dot + 1));
            }
        }
        return found;
    }
}
