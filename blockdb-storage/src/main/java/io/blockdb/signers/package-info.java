/**
 * External signers, which sign checkpoints with an Ed25519 key that is kept outside the database's process.
 *
 * <p>{@link io.blockdb.signers.Signers} turns an address into an {@link io.blockdb.proof.KeyHolder}, which you pass to
 * {@code Options#withSigner}. A vault address uses a key in Vault's transit engine, over HTTPS. A command address runs
 * a program for each signature, for example to reach a hardware token. Every call has a timeout.
 * docs/operate/signing-keys.md describes the setup.
 */
@NullMarked
package io.blockdb.signers;

import org.jspecify.annotations.NullMarked;
