/**
 * The way of a write: groups batches, decides them and appends their block.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.commit;

import org.jspecify.annotations.NullMarked;
