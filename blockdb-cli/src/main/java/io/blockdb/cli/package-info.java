/**
 * The top level of the command line tool, blockdb-cli: its entry point, the tree of commands, help, completion and
 * interactive sessions.
 *
 * <p>{@link Main} sets up the streams, and {@link Cli} runs one command. {@link CommandTree} builds only as much of
 * picocli's tree as the arguments need, which shortens startup. In interactive mode and in transaction scripts,
 * {@link StatementLoop} reads statements from {@link CommandLines}, splits them with {@link ShellWords}, and passes
 * each to {@link Cli}. {@link SharedDatabaseProvider} keeps the database open between them.
 *
 * <p>The packages form layers, and each may use those before it: {@code output}, {@code backend},
 * {@code backend.remote}, {@code options}, {@code check}, {@code prove}, {@code trust}, most other commands by topic,
 * and this package. {@code ArchitectureTest} lists the layer of every package.
 */
@NullMarked
package io.blockdb.cli;

import org.jspecify.annotations.NullMarked;
