/**
 * Connections to PostgreSQL, shared by {@code mirror} and {@code follow}.
 *
 * <p>{@code PostgresUrl} parses a libpq or JDBC URL with the help of {@code ConnectionParameters}, and selects the
 * primary among several hosts. {@code SqlSession} runs statements, and leaves no state behind in a session that a
 * connection pooler shares. {@code DeadlineSocket} detects connections that have fallen silent.
 */
@NullMarked
package io.blockdb.postgres.sql;

import org.jspecify.annotations.NullMarked;
