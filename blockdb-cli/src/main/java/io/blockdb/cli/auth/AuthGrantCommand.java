package io.blockdb.cli.auth;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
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

/** {@code auth grant}: grants roles to a principal. */
@Command(
        name = "grant",
        description = "Grant roles to a principal.",
        footer = {
            "",
            "The change takes effect with the next request. Granting a role that the principal already has does",
            "nothing. See 'auth add-principal --help' for the roles.",
            "",
            "Examples:",
            "  blockdb-cli auth grant billing --role reader",
            "  blockdb-cli auth grant billing --role writer --table invoices"
        })
final class AuthGrantCommand extends SentenceCommand {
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
            return accounts.change(before.id(), grants, List.of());
        });
        String sentence = previousGrants.containsAll(grants)
                ? changed.name() + " has " + grants + " already"
                : "Successfully granted " + grants + " to " + changed.name();
        PrincipalRows.print(out(), format, Text.printable(sentence), changed);
        return ExitCode.DONE;
    }
}
