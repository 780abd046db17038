package io.blockdb.cli.auth;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code auth}: the commands that manage principals. */
@Command(
        name = "auth",
        description = "Manage who may use a server, and what they may do.",
        subcommands = {
            AuthAddPrincipalCommand.class,
            AuthSetPasswordCommand.class,
            AuthTokenCommand.class,
            AuthListCommand.class,
            AuthGrantCommand.class,
            AuthRevokeCommand.class,
            AuthRemoveCommand.class
        },
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "Create the first admin on the server's machine with -d, while no server has the directory open. With",
            "--url you need the token of an admin. A server checks principals only if auth.enabled is true. Every",
            "change is recorded in the ledger: 'history ID --table _principals' shows it. So names stay there",
            "forever. Passwords and tokens do not, and no command shows them.",
            "",
            "Examples:",
            "  blockdb-cli auth add-principal root --role admin",
            "  blockdb-cli auth set-password root",
            "  (set -C; umask 077; blockdb-cli auth token create root --expires 90d > root.token)",
            "  blockdb-cli auth list"
        })
public final class AuthCommand extends CommandGroup {}
