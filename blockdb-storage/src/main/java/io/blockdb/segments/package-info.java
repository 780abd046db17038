/**
 * The files that a segment can have besides the whole one. It is not API.
 *
 * <ul>
 *   <li>Thin segments: files that leave out the long runs of zeros of a segment, which erased values become. They read
 *       as the same bytes at the same offsets.
 *   <li>Packed segments: compressed files that leave out what can be computed. They too read as the same bytes.
 *   <li>Frame indexes: where some of the blocks of a segment begin.
 * </ul>
 */
@NullMarked
package io.blockdb.segments;

import org.jspecify.annotations.NullMarked;
