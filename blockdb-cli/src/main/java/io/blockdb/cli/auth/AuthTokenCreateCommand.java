package io.blockdb.cli.auth;

import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.text.TimeToLive;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code auth token create}: creates an API token, and prints it once. */
@Command(
        name = "create",
        description = "Create an API token for a principal, and print it; it is shown only once.",
        footer = {
            "",
            "Whoever has the token can do what the principal may do. Keep it in a file that only its user can",
            "read, and pass it with --token-file or BLOCKDB_TOKEN, or in the header 'Authorization: Bearer",
            "TOKEN'.",
            "",
            "Examples:",
            "  (set -C; umask 077; blockdb-cli auth token create ci --expires 90d --label nightly > ci.token)",
            "  blockdb-cli auth token create ci --output json"
        })
final class AuthTokenCreateCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("token", ""),
            Column.text("token_id", ""),
            Column.text("principal", ""),
            Column.text("label", ""),
            Column.time("expires_at", ""));

    @Mixin
    private PrincipalArgument principal;

    @Option(
            names = "--expires",
            paramLabel = "TIME",
            description = "How long it is valid: seconds, or a number with s, m, h or d. Default: until it is revoked.")
    private @Nullable String expires;

    @Option(
            names = "--label",
            paramLabel = "TEXT",
            defaultValue = "",
            description = "The purpose of the token, shown" + " in lists.")
    private String label;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        long seconds = expires == null ? 0 : TimeToLive.parse(expires);
        Accounts.IssuedToken issued = database().signing(db -> {
            Accounts accounts = db.accounts();
            return accounts.createToken(principal.in(accounts).id(), label, seconds);
        });
        if (format == OutputFormat.JSON) {
            long expiresAt = issued.token().expiresAt();
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        issued.secret(),
                        issued.token().id(),
                        issued.token().principal(),
                        issued.token().label(),
                        expiresAt == 0 ? null : expiresAt);
            }
            return ExitCode.DONE;
        }
        out().line(issued.secret());
        if (session().streams().outIsTerminal()) {
            out().flush();
            messages().note("this is the only time that the token is shown");
        }
        return ExitCode.DONE;
    }
}
