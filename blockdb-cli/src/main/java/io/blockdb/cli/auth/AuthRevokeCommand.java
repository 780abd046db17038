package io.blockdb.cli.auth;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code auth revoke}: revokes roles from a principal. */
@Command(
        name = "revoke",
        description = "Revoke roles from a principal.",
        footer = {
            "",
            "The change takes effect with the next request. A role on one table and the same role on all tables are",
            "separate grants, and must be revoked separately.",
            "",
            "Examples:",
            "  blockdb-cli auth revoke billing --role reader",
            "  blockdb-cli auth revoke billing --role writer --table invoices"
        })
final class AuthRevokeCommand extends SentenceCommand {
    @Mixin
    private PrincipalArgument principal;

    @Mixin
    private GrantOptions roles;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        List<Grant> grants = roles.needed();
        List<Grant> previousGrants = new ArrayList<>();
        Principal changed = database().signing(db -> {
            Accounts accounts = db.accounts();
            Principal before = principal.in(accounts);
            previousGrants.addAll(before.grants());
            return accounts.change(before.id(), List.of(), grants);
        });
        previousGrants.retainAll(grants);
        String sentence = previousGrants.isEmpty()
                ? changed.name() + " does not have " + grants + ": nothing was changed"
                : "Successfully revoked " + previousGrants + " from " + changed.name();
        PrincipalRows.print(out(), format, Text.printable(sentence), changed);
        List<Grant> remaining = changed.grants().stream()
                .filter(grant -> grants.stream().anyMatch(revoked -> overlaps(grant, revoked)))
                .toList();
        if (!remaining.isEmpty()) {
            messages()
                    .note(changed.name() + " still has " + remaining
                            + ", which grants some or all of the same permissions");
        }
        return ExitCode.DONE;
    }

    /** Returns whether a remaining grant still gives some of the permissions of a revoked grant. */
    private static boolean overlaps(Grant remaining, Grant revoked) {
        return remaining.role() == Role.ADMIN
                || remaining.role() == revoked.role() && (remaining.table() == null || revoked.table() == null);
    }
}
