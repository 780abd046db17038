/**
 * The command line {@code blockdb-cli}: its entry point, the tree of commands, help, and sessions.
 *
 * <p>Each layer may use those before it: {@code output}, {@code backend}, {@code backend.remote}, {@code options},
 * {@code check}, {@code prove}, {@code trust}, most other commands by topic, and this package. {@code ArchitectureTest}
 * has the place of every package.
 */
@NullMarked
package io.blockdb.cli;

import org.jspecify.annotations.NullMarked;
