/** Keeps a copy of tables in PostgreSQL, and checks it. {@code MirrorJob} is the entry. */
@NullMarked
package io.blockdb.postgres.mirror;

import org.jspecify.annotations.NullMarked;
