/**
 * Defines what the ledger hashes and signs, and verifies its proofs offline. LEDGER.md specifies every byte, and
 * {@code vectors/ledger-v1.json} in the test resources has test vectors from an independent implementation.
 *
 * <p>An {@link io.blockdb.proof.EntryLeaf} is hashed into the Merkle root of its {@link io.blockdb.proof.BlockHeader}.
 * The headers are the leaves of the ledger's {@link io.blockdb.proof.MerkleTree}, whose size and root are signed as a
 * {@link io.blockdb.proof.Checkpoint}. Parsing a proof checks only that it is well-formed. A verifier then checks it
 * against the trusted keys in a {@link io.blockdb.proof.Keyring} or {@link io.blockdb.proof.CheckpointVerifier}:
 *
 * <ul>
 *   <li>{@link io.blockdb.proof.ReceiptVerifier}: the ledger contains one entry (an inclusion proof).
 *   <li>{@link io.blockdb.proof.BundleVerifier}: a transaction committed exactly the given entries.
 *   <li>{@link io.blockdb.proof.StateVerifier}: a revision is the newest, a key is absent, or a list is complete.
 *   <li>{@link io.blockdb.proof.GrowthProof}: one checkpoint extends another (a consistency proof).
 *   <li>{@link io.blockdb.proof.Demands}: witnesses have cosigned a checkpoint, or an authority has time-stamped it.
 * </ul>
 *
 * <p>Verification needs only this package, {@link io.blockdb.base} and the JDK, and uses no files, clocks or random
 * numbers. The only thread that it may start loads an optional, faster Ed25519 library. Malformed input causes a
 * {@link io.blockdb.proof.MalformedException}, a well-formed but invalid proof a
 * {@link io.blockdb.proof.ProofException}, and a mistake of the calling program an {@link IllegalArgumentException}.
 */
@NullMarked
package io.blockdb.proof;

import org.jspecify.annotations.NullMarked;
