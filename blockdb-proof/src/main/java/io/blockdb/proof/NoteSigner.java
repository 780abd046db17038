package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import java.nio.ByteBuffer;

/**
 * A private key that signs notes: either a witness's key, or the submission key with which a ledger authenticates its
 * checkpoints to witnesses. Immutable.
 *
 * @hidden
 */
@Internal
public final class NoteSigner {
    /** Length in bytes of a private key. */
    public static final int SEED_LENGTH = Ed25519.KEY_LENGTH;

    private final byte[] seed;
    private final NoteKey key;

    private NoteSigner(String name, byte type, byte[] seed) {
        if (!SignedNote.isKeyName(name)) {
            throw new IllegalArgumentException("the name of a key may not be empty, or have a space or +");
        }
        this.seed = seed.clone();
        this.key = new NoteKey(name, type, Ed25519.publicKey(seed));
    }

    /** Creates a witness's signer from its private key, for use with {@link #cosign}. */
    public static NoteSigner ofWitness(String name, byte[] seed) {
        return new NoteSigner(name, NoteKey.WITNESS, seed);
    }

    /**
     * Derives a log's submission key from its origin and a secret, for use with {@link #sign} (LEDGER.md, section
     * Witnesses and timestamps).
     */
    public static NoteSigner ofSubmissions(String origin, String secret) {
        var digest = Sha256.digest();
        digest.update(("blockdb submission key\n" + origin + "\n" + secret).getBytes(UTF_8));
        return new NoteSigner(origin, NoteKey.LOG, Sha256.finish(digest).toBytes());
    }

    /** Returns the corresponding public key. */
    public NoteKey key() {
        return key;
    }

    /** Signs the note's text as a log, and returns the signature line. */
    public SignedNote.Line sign(SignedNote note) {
        return new SignedNote.Line(
                key.name(), key.keyId(), Ed25519.sign(seed, note.text().getBytes(UTF_8)));
    }

    /**
     * Cosigns the note as a witness, and returns the signature line.
     *
     * @param seconds when the witness saw the note, in seconds since the Unix epoch
     */
    public SignedNote.Line cosign(SignedNote note, long seconds) {
        byte[] signature = Ed25519.sign(seed, NoteKey.cosigned(seconds, note));
        return new SignedNote.Line(
                key.name(),
                key.keyId(),
                ByteBuffer.allocate(Long.BYTES + signature.length)
                        .putLong(seconds)
                        .put(signature)
                        .array());
    }
}
