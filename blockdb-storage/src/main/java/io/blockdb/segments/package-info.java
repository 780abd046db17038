/**
 * Thin segments: files that leave out the long runs of zeros of a segment, which erased values become. They read as the
 * same bytes at the same offsets, so this package knows nothing of blocks. It is not API.
 */
@NullMarked
package io.blockdb.segments;

import org.jspecify.annotations.NullMarked;
