package io.blockdb.cli.auth;

import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Principal;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code auth add-principal}: adds a user, a service account or a single sign-on group. */
@Command(
        name = "add-principal",
        description = "Add a principal: a user, service account or group.",
        footer = {
            "",
            "A reader can read values. A writer can put, delete and write batches, but cannot read. Both roles apply",
            "either to all tables or to a single table. An auditor can read blocks, proofs and system tables, but not",
            "values. An admin has all permissions.",
            "",
            "The name is stored in the ledger permanently. If a person's data may have to be erased later, choose a",
            "name that does not identify them. To enable login, set a password or create a token.",
            "",
            "With --subject, the principal logs in through single sign-on (OIDC), and removing the principal erases",
            "its name and subject. With --group, every user whose token lists the group receives the group's roles,",
            "and a principal is created at their first login.",
            "",
            "Examples:",
            "  blockdb-cli auth add-principal root --role admin",
            "  blockdb-cli auth add-principal billing --role reader --role writer --table invoices",
            "  blockdb-cli auth add-principal Finance --group finance --role reader"
        })
final class AuthAddPrincipalCommand extends SentenceCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The name: 1 to 128 bytes, without a colon.")
    private String name;

    @Option(
            names = "--subject",
            paramLabel = "SUB",
            description = "For single sign-on: the 'sub' claim of the user's tokens.")
    private @Nullable String subject;

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "For single sign-on: the group name as it appears in tokens.")
    private @Nullable String group;

    @Option(names = "--claim", paramLabel = "CLAIM", description = "The claim that lists the groups. Default: groups.")
    private @Nullable String claim;

    @Option(
            names = "--issuer",
            paramLabel = "URL",
            description = "The 'iss' claim of the tokens. Default with --url: the server's configured issuer.")
    private @Nullable String issuer;

    @Mixin
    private GrantOptions roles;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        Principal.checkName(name);
        List<Grant> grants = roles.grants();
        if (issuer != null && subject == null && group == null) {
            throw new IllegalArgumentException("--issuer needs --subject or --group");
        }
        if (group == null ? claim != null : subject != null) {
            throw new IllegalArgumentException(
                    group == null ? "--claim needs --group" : "give --subject or --group, not both");
        }
        Principal added = database().writing(db -> add(db.accounts(), grants));
        String sentence = "Successfully added principal %s (id %s)".formatted(Text.printable(name), added.id());
        PrincipalRows.print(out(), format, sentence, added);
        return ExitCode.DONE;
    }

    private Principal add(Accounts accounts, List<Grant> grants) throws IOException {
        if (group != null) {
            return accounts.addGroup(name, issuer, claim == null ? Group.USUAL_CLAIM : claim, group, grants);
        }
        return subject == null ? accounts.add(name, grants) : accounts.addSignOn(name, issuer, subject, grants);
    }
}
