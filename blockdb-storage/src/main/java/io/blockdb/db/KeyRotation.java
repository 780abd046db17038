package io.blockdb.db;

import io.blockdb.proof.Receipt;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of preparing, rotating or replacing the signing key.
 *
 * @param key the new public key. Its private key signs from now on or, if it was only prepared, after the rotation
 * @param retired the keys that this change retired. Their earlier signatures stay valid
 * @param handover a receipt for the new key's entry in {@code _keys}, under a checkpoint signed by an older key. It
 *     lets verifiers who trust the older key trust the new one. Null if no older key could sign, in which case you must
 *     give verifiers the new key yourself
 */
public record KeyRotation(
        VerifierKey key,
        List<VerifierKey> retired,
        @Nullable Receipt handover) {}
