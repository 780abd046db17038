package io.blockdb.hibernate.spring;

import java.lang.System.Logger.Level;
import java.security.Principal;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.security.authentication.AbstractAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.UserDetails;

/**
 * Looks up the name of the current user in Spring Security. For a principal of a type that Spring does not know,
 * {@code Authentication.getName} returns its {@code toString()}, which may contain a password hash or personal data. An
 * author can never be erased, so such a text is accepted only if it is nothing but a name or an id.
 *
 * <p>Only create an instance if Spring Security is on the class path. Thread-safe.
 */
final class Logins {
    private static final System.Logger LOG = System.getLogger(Logins.class.getName());

    /** Matches a number, a UUID, a login, an email address, or a few capitalised words. */
    private static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}._+'-]{1,40}(@[\\p{L}\\p{N}.-]+\\.\\p{L}+)?"
            + "|\\p{Lu}[\\p{L}.'-]{0,30}( \\p{Lu}[\\p{L}.'-]{0,30}){1,3}");

    /** Whether a class of authentication has kept Spring's {@code getName}. */
    private static final ClassValue<Boolean> INHERITS_GET_NAME = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            try {
                return type.getMethod("getName").getDeclaringClass() == AbstractAuthenticationToken.class;
            } catch (NoSuchMethodException e) {
                throw new IllegalStateException(type + " is no Principal", e);
            }
        }
    };

    private volatile @Nullable String problem;

    /** Returns the current user's name, or null if nobody is logged in or the login has no real name. */
    @Nullable
    String currentName() {
        Authentication login = SecurityContextHolder.getContext().getAuthentication();
        String name = login == null ? null : login.getName();
        if (login == null || name == null || name.isEmpty()) {
            return null;
        }
        Object nameless = namelessPrincipal(login, name);
        if (nameless == null) {
            return name;
        }
        if (problem == null) {
            problem = "changes are recorded without a user, because the principal "
                    + nameless.getClass().getName()
                    + " has no name, and its toString() could disclose secrets for ever. Let it implement"
                    + " org.springframework.security.core.AuthenticatedPrincipal with a line such as:"
                    + " public String getName() { return String.valueOf(id); }";
            LOG.log(Level.WARNING, "BlockDB cannot identify a user: " + problem);
        }
        return null;
    }

    /** Returns the principal of which a login's name is only a description, or null if the name is real. */
    private static @Nullable Object namelessPrincipal(Authentication login, String name) {
        Object principal = login.getPrincipal();
        if (principal instanceof Authentication inner && !inner.equals(login)) {
            return namelessPrincipal(inner, name);
        } else if (principal == null || hasName(principal) || NAME.matcher(name).matches()) {
            return null;
        }
        // An own getName may still return toString(). Calling that to compare could load an entity's lazy fields.
        return INHERITS_GET_NAME.get(login.getClass()) || describes(name, principal) ? principal : null;
    }

    private static boolean hasName(Object principal) {
        return principal instanceof CharSequence
                || principal instanceof Number
                || principal instanceof UUID
                || principal instanceof UserDetails
                || principal instanceof AuthenticatedPrincipal
                || principal instanceof Principal;
    }

    /** Returns whether a text looks like a generated {@code toString()} of an object or of a map. */
    private static boolean describes(String text, Object principal) {
        // A proxy's class has the name of its entity, followed by a dollar sign.
        String type = principal.getClass().getSimpleName().split("\\$", -1)[0];
        return text.startsWith("{")
                || (!type.isEmpty()
                        && Pattern.compile(Pattern.quote(type) + " ?[\\[({@]")
                                .matcher(text)
                                .find());
    }

    /** Returns the description of the first login without a real name, or null if there has been none. */
    @Nullable
    String problem() {
        return problem;
    }
}
