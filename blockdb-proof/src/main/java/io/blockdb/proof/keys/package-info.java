/**
 * The key list: the file in which the owner of a database publishes the trusted public keys, and the point in the
 * ledger at which each retired or compromised key stops being valid. LEDGER.md defines it, in the section Key list.
 *
 * <p>{@link io.blockdb.proof.keys.KeyList} parses and formats the file, and converts it into the
 * {@link io.blockdb.proof.Keyring} that the verifiers take. The list is unsigned, so a verifier must obtain it from the
 * owner, and not from the server that it checks.
 */
@NullMarked
package io.blockdb.proof.keys;

import org.jspecify.annotations.NullMarked;
