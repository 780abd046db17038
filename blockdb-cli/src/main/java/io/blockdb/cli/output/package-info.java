/**
 * The command line's output: results in each format, messages, progress bars and exit codes.
 *
 * <p>A command reaches the user through {@link Console}. Results go to {@link Output} (standard output), and all other
 * messages to {@link ErrorOutput} (standard error). To print records, a command declares its {@link Column}s and passes
 * the cells to {@link Rows}, which has implementations for each {@link OutputFormat}. {@link ErrorReport} turns an
 * exception into a message and an {@link ExitCode}. {@link Cancellation} lets Ctrl-C end a command without ending an
 * interactive session.
 */
@NullMarked
package io.blockdb.cli.output;

import org.jspecify.annotations.NullMarked;
