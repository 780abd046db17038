/** Connections to PostgreSQL, for {@code mirror} and {@code follow}. */
@NullMarked
package io.blockdb.postgres.sql;

import org.jspecify.annotations.NullMarked;
