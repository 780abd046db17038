package io.blockdb.raft.calls;

/** How members prove to each other that they belong to the cluster. */
public sealed interface MemberCredentials permits ClusterSecret, MemberCertificate {}
