/**
 * Sends the checkpoints of each ledger to places that the operator does not control. docs/audit/anchors.md describes
 * them.
 */
@NullMarked
package io.blockdb.server.anchors;

import org.jspecify.annotations.NullMarked;
