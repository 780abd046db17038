package io.blockdb.raft.tls;

/** The credentials with which cluster members authenticate each other: a shared secret or a certificate. */
public sealed interface MemberCredentials permits ClusterSecret, MemberCertificate {}
