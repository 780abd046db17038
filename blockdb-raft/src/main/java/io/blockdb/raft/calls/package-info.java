/**
 * Calls between members: the port, its connections and their encryption, and how arguments and failures are encoded.
 */
@NullMarked
package io.blockdb.raft.calls;

import org.jspecify.annotations.NullMarked;
