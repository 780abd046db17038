/**
 * The stored evidence of anchoring, shared by the server that publishes checkpoints and the command line that audits
 * them. An anchor is an external service that receives checkpoints.
 *
 * <p>An {@code AnchoredCheckpoint} is a checkpoint with one {@code AnchorAcceptance} for each anchor that has accepted
 * it. {@code AnchorFiles} stores these in the data directory, and {@code AnchorBucket} stores checkpoints in an S3
 * bucket with Object Lock. {@code EndorsedNotes} adds the stored cosignatures and timestamp to the checkpoint of a
 * receipt. The package is not public API.
 */
@NullMarked
package io.blockdb.anchors;

import org.jspecify.annotations.NullMarked;
