/** The command {@code check} and its kinds: they check a proof in a file, with public keys alone. */
@NullMarked
package io.blockdb.cli.check;

import org.jspecify.annotations.NullMarked;
