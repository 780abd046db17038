/** Forms a cluster, and adds and removes members. */
@NullMarked
package io.blockdb.raft.membership;

import org.jspecify.annotations.NullMarked;
