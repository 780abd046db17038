/**
 * Space-saving file formats for sealed ledger segments, and the sparse indexes that locate blocks within segments. Not
 * API.
 *
 * <ul>
 *   <li>A <i>thin</i> file ({@code ThinFormat}, {@code ThinFileWriter}) omits the long runs of zeros that erased values
 *       leave. Space reclamation writes it.
 *   <li>A <i>compressed</i> or "packed" file ({@code PackedFile}, {@code PackedFileWriter}) splits a segment into
 *       chunks. Each chunk stores its blocks' fields in compressed columns, omits the hashes and checksums that can be
 *       recomputed, and keeps each value frame in a separately erasable slot.
 *   <li>A <i>frame index</i> ({@code FrameIndex}, {@code FrameIndexFile}) records the offsets of some of a segment's
 *       blocks.
 * </ul>
 *
 * <p>{@code SegmentFile} reads plain, thin and compressed files as the same bytes at the same offsets, so stored value
 * locations stay valid. {@code SegmentReplacement} verifies and installs a new file, and wipes the old one if it has
 * erasable values. {@code PackingGate} keeps compression apart from erasure and space reclamation.
 */
@NullMarked
package io.blockdb.segments;

import org.jspecify.annotations.NullMarked;
