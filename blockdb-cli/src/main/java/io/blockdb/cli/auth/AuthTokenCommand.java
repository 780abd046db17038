package io.blockdb.cli.auth;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code auth token}: groups the subcommands that manage API tokens. */
@Command(
        name = "token",
        description = "Create, list and revoke API tokens.",
        subcommands = {AuthTokenCreateCommand.class, AuthTokenListCommand.class, AuthTokenRevokeCommand.class},
        synopsisSubcommandLabel = "create|list|revoke",
        footer = {
            "",
            "Examples:",
            "  (set -C; umask 077; blockdb-cli auth token create ci --expires 90d > ci.token)",
            "  blockdb-cli auth token list"
        })
final class AuthTokenCommand extends CommandGroup {}
