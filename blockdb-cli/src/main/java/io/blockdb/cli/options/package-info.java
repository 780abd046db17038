/**
 * The framework that all commands share: their base classes, the session and the common options.
 *
 * <p>Each command extends {@link BaseCommand}, which selects the output format. {@link RootCommand} holds the global
 * options, and chooses from them a data directory or a server ({@link ConnectionSettings}). {@link CliSession} holds
 * the streams, and the state that outlives a command in interactive mode. Commands include picocli mixins such as
 * {@link TableOption}, {@link KeyRangeOptions} and {@link PeriodOptions}. {@link Confirmation}, {@link ImplicitTables}
 * and {@link TypoSuggestions} help users to notice their mistakes.
 */
@NullMarked
package io.blockdb.cli.options;

import org.jspecify.annotations.NullMarked;
