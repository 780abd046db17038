/** The live feed with many watchers. */
@NullMarked
package io.blockdb.bench.watch;

import org.jspecify.annotations.NullMarked;
