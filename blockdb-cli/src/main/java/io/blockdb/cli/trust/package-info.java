/** Reads and writes with {@code --verified} or {@code --proved}, and the checkpoints that they remember. */
@NullMarked
package io.blockdb.cli.trust;

import org.jspecify.annotations.NullMarked;
