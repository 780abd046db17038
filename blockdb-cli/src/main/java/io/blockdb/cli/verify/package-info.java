/** The command {@code verify}: checks every byte of a database, and repairs it. */
@NullMarked
package io.blockdb.cli.verify;

import org.jspecify.annotations.NullMarked;
