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
 * A checkpoint: a ledger's block count and Merkle root, as a signed note (C2SP signed-note and tlog-checkpoint;
 * LEDGER.md, section Ledger tree and checkpoint).
 *
 * <pre>
 *   blockdb/f5b165224a58b791df6af1d8303e61cd          the origin
 *   12                                                number of blocks
 *   A1R59bgP7OsCSpmi0vIcsR7e4otwmfY5RdLhlOZkJkU=      root of the ledger tree
 *                                                     a blank line; signed extension lines may precede it
 *   — blockdb/f5b1… bDIixWxl…                         key name, base64(key_id || signature); 1 to 64 such lines
 * </pre>
 *
 * <p>An instance is only well-formed; use {@link CheckpointVerifier} to check its signatures. Instances are immutable,
 * and equal if their complete notes are equal, including the signature lines.
 */
public final class Checkpoint {
    /** The maximum number of signature lines in a checkpoint. */
    public static final int SIGNATURES_MAX = 64;

    private static final String DASH = SignedNote.DASH;

    private static final int KEY_ID_LENGTH = SignedNote.KEY_ID_LENGTH;

    /** A one-element cache for {@link #parse(String)}, because consecutive proofs usually share their checkpoint. */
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
     * Signs a checkpoint with one or more private keys. The caller must ensure that the tree may be signed: it is
     * durable, and extends every tree signed before.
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
     * Signs a checkpoint through a {@link KeyHolder}, and verifies the returned signature. The caller must ensure that
     * the tree may be signed: it is durable, and extends every tree signed before.
     *
     * @param treeSize number of blocks, 0 to 2^53 - 1
     * @throws IOException if the holder cannot sign, or its signature is invalid
     * @throws IllegalArgumentException if the size is out of range
     */
    public static Checkpoint sign(VerifierKey key, long treeSize, Hash root, KeyHolder holder) throws IOException {
        return sign(key, text(key.origin(), treeSize, root), holder);
    }

    /**
     * Signs the checkpoint of a state proof. The checkpoint's extension line is the confirmation of a table's root.
     * Otherwise behaves like {@link #sign(VerifierKey, long, Hash, KeyHolder)}.
     */
    public static Checkpoint sign(
            VerifierKey key, long treeSize, Hash root, StateConfirmation confirmation, KeyHolder holder)
            throws IOException {
        return sign(key, text(key.origin(), treeSize, root) + confirmation.line() + "\n", holder);
    }

    /**
     * Creates the seal of an evidence file: a new checkpoint of the same tree, signed by one key, with the extension
     * line {@code evidence HASH}.
     *
     * @param contents the hash of the sealed data
     * @hidden
     */
    @Internal
    public Checkpoint seal(Hash contents, VerifierKey key, KeyHolder holder) throws IOException {
        return sign(key, sealText(contents), holder);
    }

    /**
     * Returns whether this checkpoint has the text that {@link #seal} produces for {@code sealed} and {@code contents},
     * and exactly one signature line. Does not verify the signature.
     *
     * @hidden
     */
    @Internal
    public boolean isSealOf(Checkpoint sealed, Hash contents) {
        return parsed.text().equals(sealed.sealText(contents))
                && parsed.signatures().size() == 1;
    }

    /**
     * Returns a new checkpoint of the same tree with one extension line, signed only by {@code key}. The signature
     * vouches for the line, so the caller must have checked that the line is true.
     */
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
     * Parses a checkpoint without verifying its signatures.
     *
     * @param note the complete signed note in UTF-8
     * @throws MalformedException if the note is not well-formed
     */
    public static Checkpoint parse(byte[] note) throws MalformedException {
        return parse(SignedNote.decode(note));
    }

    /**
     * Parses a checkpoint without verifying its signatures.
     *
     * @throws MalformedException if the note is not well-formed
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
     * Returns this checkpoint with the signature lines of {@code other} added, omitting duplicates.
     *
     * @throws IllegalArgumentException if the signed texts differ, or there would be more than 64 signatures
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

    /** Returns the name and id of the ledger to which the checkpoint belongs. */
    public Origin origin() {
        return origin;
    }

    /** Returns the number of blocks that the checkpoint covers, which is the last block's height plus one. */
    public long treeSize() {
        return parsed.treeSize();
    }

    /** Returns the Merkle root of the ledger's first {@link #treeSize} blocks. */
    public Hash root() {
        return parsed.root();
    }

    /** Returns the complete signed note: the text, a blank line and the signature lines. */
    public String note() {
        return note;
    }

    /**
     * Returns this checkpoint as a generic signed note, which exposes the signature lines of witnesses and time stamps.
     *
     * @hidden
     */
    @Internal
    public SignedNote signedNote() {
        return parsed;
    }

    /**
     * Returns whether the checkpoint has at least one signature line of the given key, and verifies all lines of that
     * key.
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

    /** Returns whether the signed text has any lines after the origin, size and root. */
    boolean hasExtensionLines() {
        return !parsed.text().equals(text(origin, treeSize(), root()));
    }

    /** Returns whether at least one signature line of the key is valid, even if other lines are not. */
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
