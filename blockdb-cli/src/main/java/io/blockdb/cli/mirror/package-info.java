/**
 * The {@code mirror} command, which replicates BlockDB tables to PostgreSQL for SQL access. {@link MirrorCommand}
 * parses the options and prints the result; the replication itself is in {@code io.blockdb.postgres}.
 */
@NullMarked
package io.blockdb.cli.mirror;

import org.jspecify.annotations.NullMarked;
