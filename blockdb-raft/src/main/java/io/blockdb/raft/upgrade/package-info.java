/** Decides what may be proposed while members of an older release are in the cluster. */
@NullMarked
package io.blockdb.raft.upgrade;

import org.jspecify.annotations.NullMarked;
