/**
 * The commands that manage tables ({@link TableCommand}), secondary indexes ({@link IndexCommand}) and legal holds
 * ({@link HoldCommand}).
 *
 * <p>The subcommands that change something submit it as a definition, which the database records in a system table.
 * {@link TableChangePrinter} prints the resulting commit. {@link RetentionOptions} holds the options that table create
 * and table alter share.
 */
@NullMarked
package io.blockdb.cli.tables;

import org.jspecify.annotations.NullMarked;
