/** The commands that make and restore backups. */
@NullMarked
package io.blockdb.cli.backup;

import org.jspecify.annotations.NullMarked;
