/**
 * Mutual TLS between cluster members.
 *
 * <p>{@link MemberCredentials} are either a {@link ClusterSecret} or a {@link MemberCertificate} from the operator's
 * certificate authority. {@link MemberTls} builds the gRPC TLS configuration from either. For a secret, it issues a
 * certificate at startup, which {@link DerEncoder} encodes.
 */
@NullMarked
package io.blockdb.raft.tls;

import org.jspecify.annotations.NullMarked;
