/**
 * Signs checkpoints, manages the signing keys, and creates receipts. {@code SigningService} is the entry point.
 * {@code KeyRotator} changes keys, and {@code ReceiptFactory} builds receipts, where possible from the index and the
 * {@code EntryHashFile}.
 *
 * <h2>The problem</h2>
 *
 * <p>A checkpoint is a signed tree head, as in Certificate Transparency: a block count and the Merkle root of those
 * blocks. A signature cannot be withdrawn, and two signed histories that diverge are evidence of tampering. So the
 * database must never sign blocks that a crash could lose, that were corrupted in memory, or that differ from the
 * cluster's, nor sign a fork after a restore.
 *
 * <h2>Signing a checkpoint</h2>
 *
 * <p>{@code Checkpointer} takes these steps on request, periodically and on close:
 * <ol>
 *   <li><b>Check the history.</b> {@code LocalAnchor} loads the newest signed checkpoint from the anchor file, once
 *       after opening. The ledger must have the same root at that size. {@code SigningKeySelector} then chooses the
 *       key.
 *   <li><b>Sync</b> the ledger, unless the blocks are durable already.
 *   <li><b>Read back.</b> {@code ReadBackVerifier} rereads the blocks after that checkpoint from their files,
 *       recomputes all hashes, and compares the resulting root with the ledger's stored tree.
 *   <li><b>Agree.</b> In a cluster, {@code DivergenceDetector#requireSameRoot} waits until a majority, including this
 *       member, has reported that root for that size. Raft orders the writes, but each member computes its own blocks
 *       from them.
 *   <li><b>Sign and persist.</b> The checkpoint is signed, written to the anchor file and synced. Only then is it
 *       returned.
 * </ol>
 *
 * <p>A tree that the anchor file already covers needs only the comparison of its root. That applies to cosignatures of
 * older trees, and to checkpoints with an extension line: state confirmations, entry counts and seals. A joining member
 * stores another member's checkpoint only after steps 1 to 3 ({@code Checkpointer#accept}), so it too has read back
 * every block that its anchor file covers.
 *
 * <p>Each member has its own key and anchor file. {@code io.blockdb.raft.signing.QuorumSigner} collects the signatures
 * of a majority for one tree. It does so without holding the signing lock, because two members that waited for each
 * other under it would deadlock.
 *
 * <h2>After a crash</h2>
 *
 * <p>Steps 1 to 4 record no progress, so read-back verification restarts from the anchor file's checkpoint. A new
 * checkpoint that had not reached the anchor files was never returned, and can be forgotten. A crash during the write
 * leaves the old or the new checkpoint: the file is replaced atomically, or {@code AnchorWriter} overwrites the older
 * of two slots. If two anchor files then differ, the newer one counts. After step 5, recovery reports a ledger shorter
 * than the checkpoint as corrupt, instead of truncating it as a torn write ({@code AnchorEvidence}). {@code KeyRotator}
 * describes crashes during a key rotation.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Only synced blocks are signed ({@code SigningTest#onlySyncedBlocksAreSigned}). A read-only database cannot
 *       sync, so it signs no new tree ({@code SigningTest#readOnlyDatabaseSignsNoNewTree}).
 *   <li>A new root is recomputed from the stored bytes ({@code SigningTest#flippedBitIsNotSigned}), even if another
 *       member has signed it ({@code MemberTest#aJoiningMemberDoesNotSignBlocksThatAreCorruptOnItsDisk}).
 *   <li>Each checkpoint extends the previous one. If the anchor file is missing or the ledger has forked, signing stops
 *       until an operator restores the file or the ledger, or replaces the key
 *       ({@code SigningTest#divergedCopyIsNotSigned}). A new or wiped cluster member instead gets a new anchor file,
 *       and stores another member's checkpoint in it.
 *   <li>No crash makes the anchor file forget a checkpoint that was returned
 *       ({@code SigningTest#returnedCheckpointsSurviveEveryCrash},
 *       {@code AnchorSlotsTest#bothFilesSurviveACrashAtEveryWrite}).
 *   <li>A running member signs a new tree only if a majority has the same root ({@code Replication#awaitAgreement}).
 *       The data directory of a stopped member, opened on its own, skips this check.
 *   <li>A key never signs a tree that includes its retirement ({@code Checkpointer#choose}), and a new key signs only
 *       once an older one has endorsed it, with the exceptions in {@code LedgerKeys}.
 *   <li>Every receipt is verified against the checkpoint's root before it is returned
 *       ({@code ReceiptsTest#aDamagedTreeOrBlockMakesNoReceipt}).
 *   <li>Reads and writes continue while signing fails
 *       ({@code SignerTest#anOutageStopsProofsAndNoWriteAndEndsByItself}).
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * <p>The requesting thread or the background signing task runs the steps under the {@code SigningLock}, which it
 * releases between slices of step 3. With periodic signing, {@code BackgroundReadBack} runs steps 2 and 3 ahead of them
 * when the backlog is large. Step 3 holds a second lock, which is never held while waiting for a signer or the cluster.
 * Writers take neither lock, but get backpressure if read-back verification falls behind.
 *
 * <p>See docs/internals/decisions/signing.md for rejected alternatives, and docs/internals/LEDGER.md for the formats.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.signing;

import org.jspecify.annotations.NullMarked;
