/** Sends requests to servers, and measures the answers. */
@NullMarked
package io.blockdb.bench.load;

import org.jspecify.annotations.NullMarked;
