/**
 * Lists what has changed between two moments. {@code DiffExecution} finds the keys, and {@code ChangeBuilder} tells
 * from the revisions of a key what has happened to it. A verified client applies the same rules to receipts.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.diff;

import org.jspecify.annotations.NullMarked;
