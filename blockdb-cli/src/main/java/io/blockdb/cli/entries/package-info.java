/** The commands that read and write entries. */
@NullMarked
package io.blockdb.cli.entries;

import org.jspecify.annotations.NullMarked;
