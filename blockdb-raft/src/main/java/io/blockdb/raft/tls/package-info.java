/** Mutual TLS between members, from a shared secret or from certificates. */
@NullMarked
package io.blockdb.raft.tls;

import org.jspecify.annotations.NullMarked;
