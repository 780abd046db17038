package io.blockdb.cli.auth;

import io.blockdb.access.Account;
import io.blockdb.access.Principal;
import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code auth list}: lists the principals and their roles. */
@Command(
        name = "list",
        description = "List the principals and their roles.",
        footer = {
            "",
            "A principal's id is recorded as the author of its writes. With single sign-on, the list also shows",
            "groups and, to admins, subjects.",
            "",
            "Examples:",
            "  blockdb-cli auth list",
            "  blockdb-cli auth list --all --output json     includes removed principals"
        })
final class AuthListCommand extends RecordsCommand {
    @Option(names = "--all", description = "Include removed principals.")
    private boolean all;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        List<Account> accounts = database().reading(db -> db.accounts().accounts()).stream()
                .filter(account -> all || account.principal().active())
                .sorted(Comparator.comparing(
                        Account::principal,
                        Comparator.comparing(Principal::name).thenComparing(Principal::id)))
                .toList();
        boolean signOn = accounts.stream().anyMatch(account -> account.identity() != null || account.group() != null);
        try (Rows rows = Rows.of(format, session(), signOn ? PrincipalRows.SIGN_ON_COLUMNS : PrincipalRows.COLUMNS)) {
            for (Account account : accounts) {
                PrincipalRows.add(rows, account.principal(), signOn ? PrincipalRows.signOn(account) : List.of());
            }
        }
        return ExitCode.DONE;
    }
}
