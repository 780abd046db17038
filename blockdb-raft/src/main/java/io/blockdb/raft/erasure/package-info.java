/** Deletes erased values from the Raft log, and finds out on which members they are gone. */
@NullMarked
package io.blockdb.raft.erasure;

import org.jspecify.annotations.NullMarked;
