package io.blockdb.db;

import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of changing the signing key.
 *
 * @param key the key that signs from now on, or from the rotation on if it was only prepared
 * @param retired the keys that no longer sign; their signatures stay valid
 * @param handover proves the new key's entry in {@code _keys} under a checkpoint signed by an older key, so that
 *     verifiers who trust the older key can trust the new one. Null if no older key could sign; then verifiers must be
 *     given the new key
 */
public record KeyRotation(
        VerifierKey key,
        List<VerifierKey> retired,
        @Nullable Receipt handover) {}
