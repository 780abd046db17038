/** Makes reads linearizable. */
@NullMarked
package io.blockdb.raft.reads;

import org.jspecify.annotations.NullMarked;
