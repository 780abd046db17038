/** Notices failed disks, connections, clocks and leaders, and repairs what it can. */
@NullMarked
package io.blockdb.raft.health;

import org.jspecify.annotations.NullMarked;
