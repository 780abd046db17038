package io.blockdb.access;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A group of a company's directory. Its members are those whose token of single sign-on names it.
 *
 * @param issuer the claim {@code iss} of the tokens
 * @param claim the claim that lists the groups. Dots reach into objects, as in {@code realm_access.roles}
 * @param value the group as the claim spells it
 */
public record Group(String issuer, String claim, String value) {
    /** The claim that most providers use. */
    public static final String USUAL_CLAIM = "groups";

    private static final int LENGTH_MAX = 1024;

    /** @throws IllegalArgumentException if a part is not valid */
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

    /** Whether the claims of a token name this group, as a text or in a list of texts. */
    public boolean isIn(Map<String, ?> claims) {
        Object found = valueAt(claims, claim);
        return issuer.equals(claims.get("iss"))
                && (found instanceof Collection<?> list ? list.contains(value) : value.equals(found));
    }

    /** A name on the way may have dots of its own, as a URL does. The longest name counts. */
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
