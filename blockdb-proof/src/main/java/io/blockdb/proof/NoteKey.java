package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The public key of a transparency log (C2SP signed-note), which need not be a BlockDB ledger, or of a witness (C2SP
 * tlog-cosignature). {@link #toString} returns its published form, {@code name+key_id+base64(type || public key)}.
 * Immutable, and compared by value.
 *
 * @hidden
 */
@Internal
public final class NoteKey {
    /** The signature type of a log's key, which signs the note's text with Ed25519. */
    static final byte LOG = 1;

    /** The signature type of a witness's key, which signs a timestamp and the note's text with Ed25519. */
    static final byte WITNESS = 4;

    private static final int SIGNATURE_LENGTH = 64;

    /** The latest valid time of a cosignature, in seconds since the Unix epoch: the end of the year 9999. */
    private static final long SECONDS_MAX = 253_402_300_799L;

    private final String name;
    private final byte type;
    private final byte[] publicKey;
    private final String keyId;
    private final String published;

    NoteKey(String name, byte type, byte[] publicKey) {
        this(name, type, publicKey, keyIdOf(name, type, publicKey));
    }

    private NoteKey(String name, byte type, byte[] publicKey, String keyId) {
        byte[] typed = ByteBuffer.allocate(1 + publicKey.length)
                .put(type)
                .put(publicKey)
                .array();
        this.name = name;
        this.type = type;
        this.publicKey = publicKey;
        this.keyId = keyId;
        this.published = name + "+" + keyId + "+" + CanonicalBase64.encode(typed);
    }

    private static String keyIdOf(String name, byte type, byte[] publicKey) {
        var digest = Sha256.digest();
        digest.update((name + "\n").getBytes(UTF_8));
        digest.update(type);
        digest.update(publicKey);
        return HexFormat.of().formatHex(Sha256.finish(digest).toBytes(), 0, SignedNote.KEY_ID_LENGTH);
    }

    /**
     * Parses the published form of a log's key.
     *
     * @throws MalformedException if the text is not a valid log key
     */
    public static NoteKey ofLog(String text) throws MalformedException {
        return parse(text, LOG, false);
    }

    /**
     * Parses the published form of a witness's key.
     *
     * @throws MalformedException if the text is not a valid witness key
     */
    public static NoteKey ofWitness(String text) throws MalformedException {
        return parse(text, WITNESS, false);
    }

    /**
     * Parses a key in a witness policy. The key must have either the given signature type, or a type that this release
     * does not know. A key of an unknown type never counts as having signed.
     */
    static NoteKey ofPolicy(String text, byte type) throws MalformedException {
        return parse(text, type, true);
    }

    private static boolean isKnown(byte type) {
        return type == LOG || type == WITNESS;
    }

    private static NoteKey parse(String text, byte type, boolean allowUnknown) throws MalformedException {
        String owner = type == LOG ? "log" : "witness";
        String[] parts = text.split("\\+", 3);
        byte[] typed = parts.length == 3 && SignedNote.isKeyName(parts[0]) ? CanonicalBase64.decode(parts[2]) : null;
        if (typed == null || typed.length == 0) {
            throw new MalformedException("the key of a " + owner + " is not of the form name+key_id+base64");
        }
        byte[] publicKey = Arrays.copyOfRange(typed, 1, typed.length);
        if (allowUnknown && !isKnown(typed[0]) && parts[1].matches("[0-9a-f]{8}")) {
            // Each signature type defines how its key_id is computed, so the key_id of an unknown type cannot be
            // checked.
            return new NoteKey(parts[0], typed[0], publicKey, parts[1]);
        }
        String whose = "the key of the " + owner + " '" + parts[0] + "'";
        if (typed[0] != type || typed.length != 1 + Ed25519.KEY_LENGTH) {
            throw new MalformedException(whose + " has the type " + (typed[0] & 0xff) + " and " + (typed.length - 1)
                    + " bytes, expected the type " + type + " and " + Ed25519.KEY_LENGTH + " bytes");
        }
        NoteKey key = new NoteKey(parts[0], type, publicKey);
        String problem = Ed25519.problem(key.publicKey);
        if (problem != null) {
            throw new MalformedException(whose + ": " + problem);
        }
        if (!key.keyId.equals(parts[1])) {
            throw new MalformedException(whose + " has a wrong key_id: its name and key give " + key.keyId);
        }
        return key;
    }

    /** Returns the key name, as it appears in signature lines. */
    public String name() {
        return name;
    }

    boolean hasKnownType() {
        return isKnown(type);
    }

    String keyId() {
        return keyId;
    }

    /** Returns whether both keys have the same public key bytes, regardless of their names. */
    boolean hasSameHolder(NoteKey other) {
        return Arrays.equals(publicKey, other.publicKey);
    }

    /** Returns the message that a witness signs to cosign a note at the given time, in seconds since the Unix epoch. */
    static byte[] cosigned(long seconds, SignedNote note) {
        return ("cosignature/v1\ntime " + seconds + "\n" + note.text()).getBytes(UTF_8);
    }

    /** Returns the time in a valid cosignature line, in seconds since the Unix epoch. */
    static long seconds(SignedNote.Line line) {
        return ByteBuffer.wrap(line.signature()).getLong();
    }

    /**
     * Verifies all signature lines of this key in a note, and returns the first. Returns null if there is none, or if
     * the key's type is unknown.
     *
     * @throws ProofException if any line of this key is invalid
     */
    public SignedNote.@Nullable Line lineIn(SignedNote note) throws ProofException {
        if (!hasKnownType()) {
            return null;
        }
        List<SignedNote.Line> own = note.signatures().stream()
                .filter(line -> line.keyId().equals(keyId) && line.name().equals(name))
                .toList();
        Set<String> checked = new HashSet<>();
        for (SignedNote.Line line : own) {
            if (checked.add(line.toString()) && !verifies(note, line)) {
                throw new ProofException(
                        type == LOG ? ProofException.Step.CHECKPOINT : ProofException.Step.WITNESSES,
                        "the signature of " + name + "+" + keyId + " is invalid");
            }
        }
        return own.isEmpty() ? null : own.get(0);
    }

    private boolean verifies(SignedNote note, SignedNote.Line line) {
        byte[] signature = line.signature();
        if (type == LOG) {
            return Ed25519.verifies(publicKey, note.text().getBytes(UTF_8), signature);
        }
        long seconds = signature.length == Long.BYTES + SIGNATURE_LENGTH ? seconds(line) : -1;
        return seconds >= 0
                && seconds <= SECONDS_MAX
                && Ed25519.verifies(
                        publicKey,
                        cosigned(seconds, note),
                        Arrays.copyOfRange(signature, Long.BYTES, signature.length));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof NoteKey key && key.published.equals(published);
    }

    @Override
    public int hashCode() {
        return published.hashCode();
    }

    @Override
    public String toString() {
        return published;
    }
}
