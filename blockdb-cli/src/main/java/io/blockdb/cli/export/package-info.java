/** The command {@code export}. */
@NullMarked
package io.blockdb.cli.export;

import org.jspecify.annotations.NullMarked;
