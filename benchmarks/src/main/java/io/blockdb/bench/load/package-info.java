/** Starts servers on the loopback, and sends them requests. */
@NullMarked
package io.blockdb.bench.load;

import org.jspecify.annotations.NullMarked;
