/**
 * Answers queries, and keeps the declared indexes up to date.
 *
 * <p>{@code QueryExecution} runs a query, with {@code IndexSearch} if an index fits. {@code FieldIndexes} updates the
 * indexes, and {@code UniqueLookup} answers for the unique ones.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.find.execution;

import org.jspecify.annotations.NullMarked;
