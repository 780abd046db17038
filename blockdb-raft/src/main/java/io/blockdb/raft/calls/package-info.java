/**
 * The transport between members: gRPC over the Raft port, optionally with TLS.
 *
 * <p>{@code MemberChannels} holds the outgoing connections, and {@code RaftPort} checks incoming calls. Headers name
 * each call's intended recipient ({@code RecipientId}) and shard ({@code ShardHeader}), so that a server that has taken
 * over an address rejects it. {@code EventLoops} provides the network threads.
 *
 * <p>{@code Calls} lets members invoke each other's Java interfaces, with {@code WireCodec} encoding the values and
 * {@code CallFailure} the exceptions. {@code PipelinedStream} carries frequent small requests, such as proposals.
 * Members of different releases call each other, so released calls, records and the messages in {@code ReleasedTexts}
 * never change.
 */
@NullMarked
package io.blockdb.raft.calls;

import org.jspecify.annotations.NullMarked;
