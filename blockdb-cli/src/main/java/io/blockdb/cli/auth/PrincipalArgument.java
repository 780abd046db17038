package io.blockdb.cli.auth;

import io.blockdb.access.Principal;
import io.blockdb.base.Spelling;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.db.Principals;
import io.blockdb.db.RefusedException;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Parameters;

/** The mixin for the argument NAME, which identifies a principal by its name or id. */
final class PrincipalArgument {
    @Parameters(index = "0", paramLabel = "NAME", description = "The principal's name or id.")
    private String written;

    /**
     * Looks up the active principal that the argument names, first by name and then by id.
     *
     * @throws RefusedException if there is no such principal, it was removed, or several have the name
     */
    Principal in(Accounts accounts) throws IOException {
        List<Principal> active =
                accounts.principals().stream().filter(Principal::active).toList();
        Principal named = Principals.only(active, written);
        if (named != null) {
            return named;
        }
        for (Principal principal : active) {
            if (principal.id().equals(written)) {
                return principal;
            }
        }
        String nearest =
                Spelling.nearest(written, active.stream().map(Principal::name).toList());
        throw new RefusedException(
                RefusedException.Reason.NO_SUCH_PRINCIPAL,
                List.of(),
                "there is no principal '" + written + "'"
                        + (nearest == null
                                ? "; 'auth list' lists all principals"
                                : " (did you mean '" + nearest + "'?)"));
    }
}
