/** The command line {@code blockdb-cli}: its entry point, the tree of commands, help, and sessions. */
@NullMarked
package io.blockdb.cli;

import org.jspecify.annotations.NullMarked;
