/** Which history of a ledger a member belongs to, and which one goes on when two meet. Nothing here calls a member. */
@NullMarked
package io.blockdb.raft.recovery;

import org.jspecify.annotations.NullMarked;
