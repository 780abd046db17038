package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A checkpoint: the size and the root of a ledger, in the form of a signed note (C2SP signed-note and tlog-checkpoint;
 * LEDGER.md, section Ledger tree and checkpoint).
 *
 * <pre>
 *   blockdb/f5b165224a58b791df6af1d8303e61cd          the origin
 *   12                                                number of blocks
 *   A1R59bgP7OsCSpmi0vIcsR7e4otwmfY5RdLhlOZkJkU=      root of the ledger tree
 *                                                     further lines may stand before this one; they are signed, and ignored
 *   — blockdb/f5b1… bDIixWxl…                         key name, base64(key_id || signature); 1 to 64 such lines
 * </pre>
 *
 * <p>An instance has the right form. {@link CheckpointVerifier} checks the signatures. Immutable, compared by its text.
 */
public final class Checkpoint {
    /** The most signature lines that a note may have. */
    public static final int SIGNATURES_MAX = 64;

    private static final String DASH = SignedNote.DASH;

    private static final int KEY_ID_LENGTH = SignedNote.KEY_ID_LENGTH;

    /** Proofs that follow each other mostly have the same note. */
    private static volatile @Nullable Checkpoint lastParsed;

    private final SignedNote parsed;
    private final String note;
    private final byte[] signedText;
    private final Origin origin;

    private Checkpoint(SignedNote parsed, Origin origin) {
        this.parsed = parsed;
        this.note = parsed.toString();
        this.signedText = parsed.text().getBytes(StandardCharsets.UTF_8);
        this.origin = origin;
    }

    /**
     * Signs a checkpoint. The caller must know that it may be signed.
     *
     * @param treeSize number of blocks, 0 to 2^53 - 1
     * @param keys the private keys; each adds one signature line, in this order
     * @throws IllegalArgumentException if there are no keys or more than 64, or the size is out of range
     */
    public static Checkpoint sign(Origin origin, long treeSize, Hash root, List<SigningKey> keys) {
        if (keys.isEmpty() || keys.size() > SIGNATURES_MAX) {
            throw new IllegalArgumentException("a checkpoint has 1 to 64 signatures, not " + keys.size());
        }
        String text = text(origin, treeSize, root);
        StringBuilder note = new StringBuilder(text).append('\n');
        for (SigningKey key : keys) {
            note.append(line(key.verifierKey(origin), key.sign(text.getBytes(StandardCharsets.UTF_8))));
        }
        return written(note.toString());
    }

    /**
     * Has the holder of a key sign a checkpoint, and checks the signature. The caller must know that it may be signed.
     *
     * @param treeSize number of blocks, 0 to 2^53 - 1
     * @throws IOException if the holder cannot sign, or its signature is invalid
     * @throws IllegalArgumentException if the size is out of range
     */
    public static Checkpoint sign(VerifierKey key, long treeSize, Hash root, KeyHolder holder) throws IOException {
        return sign(key, text(key.origin(), treeSize, root), holder);
    }

    /** As {@link #sign(VerifierKey, long, Hash, KeyHolder)}, with the extension line of a proof of state. */
    public static Checkpoint sign(
            VerifierKey key, long treeSize, Hash root, StateConfirmation confirmation, KeyHolder holder)
            throws IOException {
        return sign(key, text(key.origin(), treeSize, root) + confirmation.line() + "\n", holder);
    }

    /**
     * Signs the same tree with the extension line of an evidence file, which has only a hash.
     *
     * @hidden
     */
    @Internal
    public Checkpoint seal(Hash contents, VerifierKey key, KeyHolder holder) throws IOException {
        return sign(key, sealText(contents), holder);
    }

    /**
     * Whether this is what {@link #seal} makes of a checkpoint. It does not check the signature.
     *
     * @hidden
     */
    @Internal
    public boolean isSealOf(Checkpoint sealed, Hash contents) {
        return parsed.text().equals(sealed.sealText(contents))
                && parsed.signatures().size() == 1;
    }

    /** Signs the same tree with one extension line. The caller must have checked what the line says. */
    public Checkpoint withExtension(String line, VerifierKey key, KeyHolder holder) throws IOException {
        if (line.isEmpty() || line.contains("\n")) {
            throw new IllegalArgumentException("an extension must be one line without its line feed, and not empty");
        }
        return sign(key, text(origin, treeSize(), root()) + line + "\n", holder);
    }

    private String sealText(Hash contents) {
        return text(origin, treeSize(), root()) + "evidence " + contents + "\n";
    }

    private static Checkpoint sign(VerifierKey key, String text, KeyHolder holder) throws IOException {
        byte[] signature = KeyHolder.signChecked(holder, key.publicKey(), text.getBytes(StandardCharsets.UTF_8));
        return written(text + "\n" + line(key, signature));
    }

    private static String text(Origin origin, long treeSize, Hash root) {
        if (treeSize < 0 || treeSize > EntryLeaf.NUMBER_MAX) {
            throw new IllegalArgumentException("tree size " + treeSize + " is not 0 to 2^53 - 1");
        }
        return origin + "\n" + treeSize + "\n" + CanonicalBase64.encode(root.toBytes()) + "\n";
    }

    private static String line(VerifierKey key, byte[] signature) {
        byte[] bytes = Arrays.copyOf(HexFormat.of().parseHex(key.keyId()), KEY_ID_LENGTH + signature.length);
        System.arraycopy(signature, 0, bytes, KEY_ID_LENGTH, signature.length);
        return DASH + key.origin() + " " + CanonicalBase64.encode(bytes) + "\n";
    }

    private static Checkpoint written(String note) {
        try {
            return parse(note);
        } catch (MalformedException e) {
            throw new AssertionError("a note written by this class cannot be parsed", e);
        }
    }

    /**
     * Parses a note.
     *
     * @param note the whole note, UTF-8
     * @throws MalformedException if any rule of its form is violated
     */
    public static Checkpoint parse(byte[] note) throws MalformedException {
        return parse(SignedNote.decode(note));
    }

    /**
     * Parses a note.
     *
     * @throws MalformedException if any rule of its form is violated
     */
    public static Checkpoint parse(String note) throws MalformedException {
        Checkpoint checkpoint = lastParsed;
        if (checkpoint == null || !checkpoint.note.equals(note)) {
            SignedNote parsed = SignedNote.parse(note);
            checkpoint = new Checkpoint(parsed, Origin.parse(parsed.origin()));
            lastParsed = checkpoint;
        }
        return checkpoint;
    }

    /**
     * This checkpoint with the signatures of another one that says the same.
     *
     * @throws IllegalArgumentException if the other one is about another tree, or there would be more than 64
     *     signatures
     */
    public Checkpoint withSignaturesOf(Checkpoint other) {
        if (!Arrays.equals(signedText, other.signedText)) {
            throw new IllegalArgumentException("the checkpoints are not about the same tree");
        }
        StringBuilder merged = new StringBuilder(note);
        List<String> present = note.lines().toList();
        other.note
                .substring(other.note.lastIndexOf("\n\n") + 2)
                .lines()
                .filter(line -> !present.contains(line))
                .forEach(line -> merged.append(line).append('\n'));
        try {
            return parse(merged.toString());
        } catch (MalformedException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** The ledger to which the checkpoint belongs. */
    public Origin origin() {
        return origin;
    }

    /** Number of blocks. */
    public long treeSize() {
        return parsed.treeSize();
    }

    /** Root of the ledger tree with {@link #treeSize} blocks. */
    public Hash root() {
        return parsed.root();
    }

    /** The complete note. */
    public String note() {
        return note;
    }

    /**
     * The note as that of any log, for the lines of witnesses and of time stamps.
     *
     * @hidden
     */
    @Internal
    public SignedNote signedNote() {
        return parsed;
    }

    /**
     * Whether a key signed this: the key has at least one signature line, and all of its lines are valid.
     *
     * @throws ProofException if a signature line of the key is invalid, which makes the whole note invalid
     */
    public boolean isSignedBy(VerifierKey key) throws ProofException {
        boolean signed = false;
        for (SignedNote.Line line : parsed.signatures()) {
            if (isLineOf(line, key)) {
                if (!Ed25519.verifies(key.publicKey(), signedText, line.signature())) {
                    throw new ProofException(
                            ProofException.Step.CHECKPOINT, "the signature of key " + key.keyId() + " is invalid");
                }
                signed = true;
            }
        }
        return signed;
    }

    /** Whether the text says more than origin, size and root. */
    boolean hasExtensionLines() {
        return !parsed.text().equals(text(origin, treeSize(), root()));
    }

    /** Whether at least one signature line of the key is valid, even if others are not. */
    boolean hasSignatureOf(VerifierKey key) {
        return parsed.signatures().stream()
                .anyMatch(
                        line -> isLineOf(line, key) && Ed25519.verifies(key.publicKey(), signedText, line.signature()));
    }

    private static boolean isLineOf(SignedNote.Line line, VerifierKey key) {
        return line.keyId().equals(key.keyId())
                && line.name().equals(key.origin().toString());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Checkpoint checkpoint && checkpoint.note.equals(note);
    }

    @Override
    public int hashCode() {
        return note.hashCode();
    }

    @Override
    public String toString() {
        return note;
    }
}
