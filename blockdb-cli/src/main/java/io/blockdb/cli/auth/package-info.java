/**
 * The subcommands of {@code auth}, which manage principals, their roles, passwords and API tokens.
 *
 * <p>{@link AuthCommand} groups them. They work through {@code Accounts}, so the same code serves a data directory and
 * a server. {@link PrincipalArgument}, {@link GrantOptions} and {@link PasswordOption} parse the shared arguments, and
 * {@link PrincipalRows} formats the results.
 */
@NullMarked
package io.blockdb.cli.auth;

import org.jspecify.annotations.NullMarked;
