/**
 * Erasure and retention: checks and lists erasures, erases values by age, and frees their space.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.erasure;

import org.jspecify.annotations.NullMarked;
