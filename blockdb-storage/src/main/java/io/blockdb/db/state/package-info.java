/**
 * What an open database holds, and how readers see it: views, cursors, blocks and figures.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.state;

import org.jspecify.annotations.NullMarked;
