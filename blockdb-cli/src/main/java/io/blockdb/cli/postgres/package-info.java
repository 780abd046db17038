/** Connections to PostgreSQL, for {@code mirror} and {@code follow}. */
@NullMarked
package io.blockdb.cli.postgres;

import org.jspecify.annotations.NullMarked;
