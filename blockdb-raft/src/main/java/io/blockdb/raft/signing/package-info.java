/** Signs in a cluster: the members' keys, the comparison of their ledgers, and the signatures of a majority. */
@NullMarked
package io.blockdb.raft.signing;

import org.jspecify.annotations.NullMarked;
