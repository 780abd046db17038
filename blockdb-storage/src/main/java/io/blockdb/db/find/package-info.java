/**
 * The language of {@code find} and of the rules of tables: fields of JSON values, conditions, orders and sums.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.find;

import org.jspecify.annotations.NullMarked;
