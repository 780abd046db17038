/** The commands that make and restore backups. */
@NullMarked
package io.blockdb.cli.backups;

import org.jspecify.annotations.NullMarked;
