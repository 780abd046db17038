/** The options and the output of the command {@code follow}. The work is in {@code io.blockdb.postgres}. */
@NullMarked
package io.blockdb.cli.follow;

import org.jspecify.annotations.NullMarked;
