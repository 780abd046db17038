package io.blockdb.db.signing;

import io.blockdb.base.Hash;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the key that signs a checkpoint. The key must be active, allowed to sign ({@link LedgerKeys#maySign}),
 * available and not compromised. The external signer or configured key file is preferred, but during a rotation the old
 * key signs until it is retired. If no key qualifies, the exception explains the problem and its remedies.
 *
 * <p>This class never calls an external signer. It uses the public keys that {@link KeyFiles#learn} has cached.
 */
final class SigningKeySelector {
    private static final String WHEN_LOST =
            " If it is permanently lost, 'key rotate --lost' adds a new one, which verifiers must be" + " given.";

    /** The advice in error messages for a cluster in which no member can sign. */
    static final String WHEN_NOBODY_SIGNS =
            "Load the saved keys with 'blockdb-cli -d DIR key load FOLDER', on the member that had"
                    + " them or that was restored. If they are permanently lost, 'blockdb-cli --url URL key"
                    + " rotate --lost' adds new ones, which verifiers must be given.";

    private SigningKeySelector() {}

    /**
     * A key that was chosen to sign.
     *
     * @param key the public key, as recorded in the ledger
     * @param holder signs with the matching private key
     */
    record SelectedKey(LedgerKey key, KeyHolder holder) {
        Checkpoint sign(long blocks, Hash root) throws IOException {
            return Checkpoint.sign(key.key(), blocks, root, holder);
        }
    }

    /**
     * Chooses the key for a checkpoint.
     *
     * @param newest the newest signed checkpoint, or null
     * @throws CannotSignException if no key can sign
     */
    static SelectedKey choose(KeyFiles files, LedgerKeys keys, @Nullable Checkpoint newest) throws IOException {
        return choose(files, keys, size(newest));
    }

    private static SelectedKey choose(KeyFiles files, LedgerKeys keys, long signedSize) throws IOException {
        if (keys.isRotating()) {
            return oldestUsable(files, keys, signedSize);
        }
        ExternalSigner signer = files.signer();
        SelectedKey given = signer == null ? fromConfiguredFile(files, keys) : ofSigner(signer, keys);
        return given != null
                        && keys.maySign(given.key(), signedSize)
                        && !files.isStolen(given.key().key())
                ? given
                : oldestUsable(files, keys, signedSize);
    }

    /**
     * Returns why this node's private key cannot be used, for health reports; null if it can. A member that is only
     * waiting for its key to be added or endorsed also gets null, as does one whose external signer has not responded
     * yet.
     */
    static @Nullable String problem(KeyFiles files, LedgerKeys keys) {
        try {
            if (files.signers().stream().anyMatch(ExternalSigner::isUnknown)) {
                return null;
            }
            if (!keys.active().isEmpty() || (files.signer() != null && cannotAddSignerKey(files.signer(), keys))) {
                SelectedKey unused = choose(files, keys, Long.MAX_VALUE);
            }
            return null;
        } catch (CannotSignException e) {
            return e.getMessage();
        } catch (IOException e) {
            return "the signing key cannot be read: " + e.getMessage()
                    + (e instanceof AccessDeniedException ? ": permission denied" : "")
                    + ". The user who runs BlockDB must be able to read this file";
        }
    }

    /**
     * Returns whether a member without a key is unable to add its external signer's key, because the signer is down or
     * the ledger already has one of its keys.
     */
    private static boolean cannotAddSignerKey(ExternalSigner signer, LedgerKeys keys) {
        return signer.failure() != null || keys.all().stream().anyMatch(key -> signer.has(key.key()));
    }

    private static long size(@Nullable Checkpoint newest) {
        return newest == null ? 0 : newest.treeSize();
    }

    /**
     * Chooses the old key for a rotation. Unlike {@link #choose}, it tolerates a configured key file or signer that
     * already has the new key, which cannot sign yet.
     *
     * @throws CannotSignException if no key can sign
     */
    static SelectedKey chooseOlder(KeyFiles files, LedgerKeys keys, @Nullable Checkpoint newest) throws IOException {
        if (files.signer() != null) {
            return oldestUsable(files, keys, size(newest));
        }
        SigningKey given = files.readGiven();
        boolean isNew =
                given != null && keys.find(given.verifierKey(keys.origin()).keyId()) == null;
        return isNew ? oldestUsable(files, keys, size(newest)) : choose(files, keys, newest);
    }

    /**
     * Selects this node's oldest active key that can sign, from the data directory or, failing that, an external signer
     * or the configured key file.
     */
    private static SelectedKey oldestUsable(KeyFiles files, LedgerKeys keys, long signedSize) throws IOException {
        List<String> problems = new ArrayList<>();
        List<LedgerKey> active = keys.active();
        for (LedgerKey key : active) {
            String keyId = key.key().keyId();
            if (files.isStolen(key.key())) {
                problems.add("key " + keyId + " was compromised, and is treated as permanently lost");
            } else if (!keys.maySign(key, signedSize)) {
                problems.add("key " + keyId + " may sign only after a checkpoint signed by an older key covers block "
                        + key.height() + ", which added it");
            } else if (!files.has(keyId)) {
                // If the key is not found and a signer is down, fail, because that signer may hold it. Do not fall back
                // to a newer key, which verifiers may not know.
                SelectedKey elsewhere = findOutsideDirectory(files, key);
                if (elsewhere != null) {
                    return elsewhere;
                }
                files.requireSignersWorking();
                problems.add(files.path(keyId) + " is missing: put it back with 'blockdb-cli -d DIR key load FOLDER',"
                        + " or configure its file as signing key. If it is outside the process, configure its signer");
            } else {
                try {
                    return new SelectedKey(key, files.read(keyId, keys.origin()));
                } catch (CannotSignException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        files.requireSignersWorking();
        if (active.isEmpty() && keys.all().stream().anyMatch(LedgerKey::active)) {
            throw new CannotSignException(
                    "this member has no key in the ledger yet: it adds one as soon as another member can sign. If none can,"
                            + " 'blockdb-cli cluster health' says what to do");
        }
        if (active.isEmpty()) {
            throw new CannotSignException(
                    "every key of this ledger is retired; 'key rotate --lost' adds a new one, which verifiers must be"
                            + " given");
        }
        throw new CannotSignException(
                "no key can sign for this ledger: " + String.join("; ", problems) + "." + WHEN_LOST);
    }

    /**
     * Looks for a private key in the external signers and the configured key file. Returns null if none of them has it.
     */
    private static @Nullable SelectedKey findOutsideDirectory(KeyFiles files, LedgerKey key) throws IOException {
        ExternalSigner outside = files.outsideWith(key.key());
        if (outside != null) {
            outside.requireWorking();
            return new SelectedKey(key, outside);
        }
        SigningKey given = files.isGiven(key.key()) ? files.readGiven() : null;
        return given == null ? null : new SelectedKey(key, given);
    }

    /**
     * Selects the oldest active key of this node that the external signer holds.
     *
     * @throws CannotSignException if there is none, or the signer is down
     */
    private static SelectedKey ofSigner(ExternalSigner signer, LedgerKeys keys) throws CannotSignException {
        signer.requireWorking();
        for (LedgerKey key : keys.active()) {
            if (signer.has(key.key())) {
                return new SelectedKey(key, signer);
            }
        }
        for (LedgerKey key : keys.all()) {
            if (signer.has(key.key())) {
                throw taken(signer, key);
            }
        }
        throw new CannotSignException("the signer " + signer + " has no key of this ledger; active are "
                + ids(keys.active()) + ". 'key rotate' adds its key.");
    }

    /**
     * Returns the exception for an external signer whose key the ledger already has, either as another member's key or
     * as a retired one.
     */
    static CannotSignException taken(ExternalSigner signer, LedgerKey key) {
        String which = "key " + key.key().keyId() + " of the signer " + signer;
        return new CannotSignException(
                key.active()
                        ? which + " belongs to member " + key.node() + "; give each member a key of its own"
                        : which + " was retired by block " + key.retiredAtHeight()
                                + " and no longer signs; configure the current key, or give the signer a new one");
    }

    /**
     * Selects the key in the configured key file. Returns null if no file is configured.
     *
     * @throws CannotSignException if the file contains no key, or not an active key of this ledger
     */
    private static @Nullable SelectedKey fromConfiguredFile(KeyFiles files, LedgerKeys keys) throws IOException {
        Path file = files.given();
        SigningKey secret = files.readGiven();
        if (file == null || secret == null) {
            return null;
        }
        Origin origin = keys.origin();
        String keyId = files.verifierKey(secret, origin).keyId();
        LedgerKey key = keys.find(keyId);
        if (key == null) {
            throw new CannotSignException(
                    "the signing key " + file + " does not belong to this ledger: its id would be " + keyId
                            + ", active are " + ids(keys.active()) + ". 'key rotate' adds it.");
        }
        if (!key.active()) {
            throw new CannotSignException("the signing key " + file + " was retired by block " + key.retiredAtHeight()
                    + " and no longer signs; active are " + ids(keys.active()));
        }
        return new SelectedKey(key, secret);
    }

    private static List<String> ids(List<LedgerKey> keys) {
        return keys.stream().map(key -> key.key().keyId()).toList();
    }
}
