/**
 * The computations of the ledger: what is hashed, in which layout, and how to check it. LEDGER.md defines every byte;
 * {@code vectors/ledger-v1.json} in the test resources has test vectors from an independent implementation.
 *
 * <p>Everything here is pure: it uses no files, clocks, random numbers or threads. Entries, headers and proofs can be
 * checked with this package and {@link io.blockdb.base} alone. Invalid external data causes a
 * {@link io.blockdb.proof.MalformedException}, which names the violated rule; callers that read a file add the
 * location. Mistakes of the calling program cause an {@link IllegalArgumentException}.
 */
@NullMarked
package io.blockdb.proof;

import org.jspecify.annotations.NullMarked;
