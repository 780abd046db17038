/** Gives {@code io.blockdb.postgres} the server and the terminal of a command. */
@NullMarked
package io.blockdb.cli.postgres;

import org.jspecify.annotations.NullMarked;
