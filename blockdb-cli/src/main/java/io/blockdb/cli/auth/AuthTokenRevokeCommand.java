package io.blockdb.cli.auth;

import io.blockdb.access.ApiToken;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.RefusedException;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code auth token revoke}: permanently revokes an API token. */
@Command(
        name = "revoke",
        description = "Revoke an API token permanently.",
        footer = {
            "",
            "Subsequent requests with the token are rejected, and its hash is erased.",
            "",
            "Examples:",
            "  blockdb-cli auth token revoke fcde2b2edba56bf4"
        })
final class AuthTokenRevokeCommand extends BaseCommand {
    @Parameters(index = "0", paramLabel = "TOKEN", description = "The token id, as shown by 'auth token list'.")
    private String id;

    @Override
    public Integer call() throws IOException {
        String shown = Text.printable(id);
        if (id.startsWith("bdb_")) {
            throw new UsageException("expected a token id, but found a complete token, which other users can see in the"
                    + " process arguments. The id is the token's second group of 16 digits");
        }
        boolean active = database().signing(db -> {
            Accounts accounts = db.accounts();
            ApiToken token = find(accounts);
            accounts.revokeToken(token);
            return token.active();
        });
        out().line(active ? "Successfully revoked token " + shown : "Token " + shown + " was already revoked");
        return ExitCode.DONE;
    }

    private ApiToken find(Accounts accounts) throws IOException {
        for (ApiToken token : accounts.tokens()) {
            if (token.id().equals(id)) {
                return token;
            }
        }
        throw new RefusedException(
                RefusedException.Reason.NO_SUCH_PRINCIPAL,
                List.of(),
                "there is no token '" + id + "'; 'auth token list' lists all tokens");
    }
}
