/** Searches by content beside SQLite. */
@NullMarked
package io.blockdb.bench.find;

import org.jspecify.annotations.NullMarked;
