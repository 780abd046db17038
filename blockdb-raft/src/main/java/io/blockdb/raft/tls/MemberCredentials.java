package io.blockdb.raft.tls;

/** How members prove to each other that they belong to the cluster. */
public sealed interface MemberCredentials permits ClusterSecret, MemberCertificate {}
