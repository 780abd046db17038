/** The commands for tables and indexes. */
@NullMarked
package io.blockdb.cli.tables;

import org.jspecify.annotations.NullMarked;
