/**
 * Verifies reads and writes on the client, for the Java client and the command line (docs/audit/verified.md). Every
 * result is derived from the caller's own request and from checked proofs. What an
 * {@link io.blockdb.client.trust.UntrustedEvidenceSource} lists is only a hint at which proofs to fetch. The comment of
 * package {@code io.blockdb.evidence} explains what is proved, only signed, or assumed, and how a crash affects the
 * trusted state. This package is not API. It uses the values and exceptions of {@code io.blockdb.client}, but not its
 * transport.
 *
 * <ul>
 *   <li>{@code TrustedDatabase} holds the trusted state: the keys, the verified shard layout, and each ledger's
 *       freshness floor, which is the later of its trusted checkpoint and the client's own last write.
 *       {@code TrustedLedger} accepts another checkpoint only with a consistency proof, and saves it in a
 *       {@code CheckpointStore}. That detects forks and rollbacks.
 *   <li>{@code ReceiptRead} is a <i>verified</i> read: each row has a receipt, so it is genuine but may be outdated.
 *   <li>{@code StateRead} is a <i>proved</i> read: state proofs also show that the rows are the newest and complete.
 *   <li>{@code DiffRead} does either for a diff. All three resolve their point in time with {@code ReadMoment}.
 *   <li>{@code WriteCheck} checks that an acknowledged batch or transaction contains exactly what was sent.
 * </ul>
 *
 * <p>An invalid proof fails the call. What a valid proof leaves unproved is collected by {@code Findings}, and returned
 * as the caveats of a {@link io.blockdb.client.Verdict}.
 *
 * <p>This package starts no threads. {@code TrustedDatabase} is thread-safe and shared by all calls, while each read or
 * write check is for one call and is not thread-safe. {@code ProvedReadsTest} reads from a real server and from one
 * that lies with its signatures, {@code VerifiedCallsTest} covers verified reads and writes, and
 * {@code TrustedLedgerTest} covers forks and stale checkpoints.
 */
@NullMarked
package io.blockdb.client.trust;

import org.jspecify.annotations.NullMarked;
