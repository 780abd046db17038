package io.blockdb.db.diff;

import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A query's author filter, with the names of principals resolved. One search string can mean an end user, a principal,
 * or both. Diffs and the audit trail both resolve their filters here.
 *
 * @param authors the requested strings, plus copies with principal ids in place of names, for {@link Author#matches}
 * @param meaning a description for users of whom the filter matches; empty if it matches everybody
 * @param warnings messages about names that the caller was not permitted to look up
 */
public record AuthorSearch(List<String> authors, String meaning, List<String> warnings) {
    /** Reads all principals, including removed ones. */
    public interface PrincipalList {
        List<Principal> read() throws IOException;
    }

    /**
     * Resolves the author strings of a query.
     *
     * @param mayKnowName tests whether the caller may see the name of the principal with a given id. Other principals'
     *     names do not affect the result
     */
    public static AuthorSearch resolve(List<String> requested, PrincipalList principals, Predicate<String> mayKnowName)
            throws IOException {
        List<Principal> all = requested.isEmpty() ? List.of() : principals.read();
        List<Principal> visible =
                all.stream().filter(each -> mayKnowName.test(each.id())).toList();
        List<String> authors = new ArrayList<>(requested);
        List<String> meanings = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        for (String text : requested) {
            // A principal's name is also replaced by its id where it precedes an end user, as in web-shop/ann.
            List<Principal> found = visible.stream()
                    .filter(each -> (text + "/").startsWith(each.name() + "/"))
                    .toList();
            for (Principal principal : found) {
                String withId = principal.id() + text.substring(principal.name().length());
                authors.add(withId);
                meanings.add(describe(Author.parse(withId), principal.name()));
            }
            Author parsed = Author.parse(text);
            if (text.isEmpty() || parsed.hasEndUser()) {
                meanings.add(describe(parsed, null));
            } else if (Principal.isId(text)) {
                meanings.add(describe(parsed, null) + " (for an end user with this id, ask for '/" + text + "')");
            } else {
                boolean hidden = visible.size() < all.size();
                meanings.add("an end user or program named '" + text + "'"
                        + (found.isEmpty() && !hidden ? " (no principal has this name)" : "")
                        + (found.isEmpty() ? substitute(text) : ""));
                if (found.isEmpty() && hidden) {
                    warnings.add(hiddenName(text));
                }
            }
        }
        return new AuthorSearch(authors, String.join(" or ", meanings), warnings);
    }

    private static String describe(Author author, @Nullable String name) {
        if (author.principal().isEmpty()) {
            return author.hasEndUser() ? "the end user '" + author.toString().substring(1) + "'" : "no recorded author";
        }
        return (author.hasEndUser() ? "the end user " : "the principal ") + author.describe(name);
    }

    private static String substitute(String login) {
        return login.contains("/") || login.contains("#")
                ? " or '" + Author.endUserOf(login)
                        + "' (up to release 0.4.0, follow recorded such a user only in its table of transactions)"
                : "";
    }

    private static String hiddenName(String text) {
        return "No principal was searched for '" + text
                + "', because only auditors and admins can look up the names of others."
                + " Give the principal's id, or '/" + text.substring(text.indexOf('/') + 1)
                + "' if you mean the end user.";
    }
}
