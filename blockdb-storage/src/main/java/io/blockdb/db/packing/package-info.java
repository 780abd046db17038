/**
 * Compresses ("packs") the ledger's sealed segments in the background.
 *
 * <p>{@code SegmentPacker} schedules the work: it chooses the next segment, pauses for busy writers, checks the free
 * disk space, and retries failures. {@link io.blockdb.ledger.PackedSegments} verifies and replaces each segment, and
 * the package {@link io.blockdb.segments} defines the compressed format.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.packing;

import org.jspecify.annotations.NullMarked;
