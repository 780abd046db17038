/**
 * Utilities that parse user input and format output for human readers, shared by the command line, the server and the
 * PostgreSQL connector. The package is not public API.
 *
 * <p>{@code Encoding}, {@code TableNames}, {@code TimeToLive} and {@code WriteLimits} validate input, and report errors
 * as a {@code UsageException}. {@code CountFormat}, {@code Sizes}, {@code Text} and {@code FileFailure} format counts,
 * sizes, bytes and file errors. {@code Statistic} defines the database statistics that the command line and the server
 * report.
 */
@NullMarked
package io.blockdb.text;

import org.jspecify.annotations.NullMarked;
