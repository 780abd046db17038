/**
 * The command line {@code blockdb-cli}: its entry point, the tree of commands, help, and sessions.
 *
 * <p>Each layer may use those before it: {@code output}, {@code database}, {@code remote}, {@code frame},
 * {@code proofs}, the commands by topic, and this package.
 */
@NullMarked
package io.blockdb.cli;

import org.jspecify.annotations.NullMarked;
