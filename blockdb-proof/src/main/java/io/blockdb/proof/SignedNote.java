package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.Utf8;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The signed checkpoint of any transparency log (C2SP signed-note and tlog-checkpoint). A {@link Checkpoint} is such a
 * note whose origin names a BlockDB ledger. An instance is well-formed, but its signatures are not verified. Immutable.
 *
 * @hidden
 */
@Internal
public final class SignedNote {
    /** The prefix of a signature line: an em dash, U+2014, and a space. */
    static final String DASH = "\u2014 ";

    static final int KEY_ID_LENGTH = 4;

    private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,15}");

    private final String note;
    private final String text;
    private final String origin;
    private final long treeSize;
    private final Hash root;
    private final List<Line> signatures;

    /**
     * A signature line of a note. {@link #toString} returns the line as it appears in the note, including the line
     * feed.
     *
     * @param name the key name
     * @param keyId the key_id, as 8 lower-case hex digits
     * @param signature the bytes after the key_id; not copied
     */
    public record Line(String name, String keyId, byte[] signature) {
        @Override
        public String toString() {
            byte[] bytes = ByteBuffer.allocate(KEY_ID_LENGTH + signature.length)
                    .put(HexFormat.of().parseHex(keyId))
                    .put(signature)
                    .array();
            return DASH + name + " " + CanonicalBase64.encode(bytes) + "\n";
        }
    }

    private SignedNote(String note, String text, String origin, long treeSize, Hash root, List<Line> signatures) {
        this.note = note;
        this.text = text;
        this.origin = origin;
        this.treeSize = treeSize;
        this.root = root;
        this.signatures = signatures;
    }

    /**
     * Decodes the bytes of a note as strict UTF-8.
     *
     * @throws MalformedException if the bytes are not valid UTF-8
     */
    public static String decode(byte[] note) throws MalformedException {
        String text = Utf8.decode(note);
        if (text == null) {
            throw new MalformedException("checkpoint is not UTF-8");
        }
        return text;
    }

    /**
     * Parses a note without verifying its signatures.
     *
     * @throws MalformedException if the note is not well-formed
     */
    public static SignedNote parse(String note) throws MalformedException {
        checkCharacters(note);
        int blank = note.lastIndexOf("\n\n");
        if (blank < 0) {
            throw new MalformedException("checkpoint has no blank line between text and signatures");
        }
        String text = note.substring(0, blank + 1);
        if (text.startsWith("\n") || text.contains("\n\n")) {
            throw new MalformedException("checkpoint has an empty line within its text");
        }
        String[] lines = text.split("\n", -1);
        // Three lines split into four elements, because the text ends with a line feed.
        if (lines.length < 4) {
            throw new MalformedException("checkpoint's text has " + (lines.length - 1)
                    + " lines, at least 3 are needed: origin, tree size, root");
        }
        long treeSize = treeSize(lines[1]);
        byte[] root = CanonicalBase64.decode(lines[2], "checkpoint's root");
        if (root.length != Hash.LENGTH) {
            throw new MalformedException("checkpoint's root has " + root.length + " bytes, not " + Hash.LENGTH);
        }
        Hash rootHash = Hash.of(root);
        if (treeSize == 0 && !rootHash.equals(MerkleTree.EMPTY_ROOT)) {
            throw new MalformedException("checkpoint of an empty tree has a root other than H(\"\")");
        }
        List<Line> signatures = signatures(note.substring(blank + 2));
        return new SignedNote(note, text, lines[0], treeSize, rootHash, signatures);
    }

    private static void checkCharacters(String note) throws MalformedException {
        for (int i = 0; i < note.length(); i++) {
            char c = note.charAt(i);
            if (Character.isISOControl(c) && c != '\n') {
                throw new MalformedException("checkpoint has the control character U+%04X".formatted((int) c));
            }
            if (Character.isHighSurrogate(c) && i + 1 < note.length() && Character.isLowSurrogate(note.charAt(i + 1))) {
                i++;
            } else if (Character.isSurrogate(c)) {
                throw new MalformedException("checkpoint has a lone surrogate");
            }
        }
    }

    private static long treeSize(String line) throws MalformedException {
        // Sixteen digits cannot overflow, and every number up to 2^53 - 1 has at most sixteen.
        long size = NUMBER.matcher(line).matches() ? Long.parseLong(line) : -1;
        if (size < 0 || size > EntryLeaf.NUMBER_MAX) {
            throw new MalformedException("checkpoint's tree size '" + line + "' is not a number from 0 to 2^53 - 1");
        }
        return size;
    }

    /**
     * Parses the signature lines of a note, which follow its blank line.
     *
     * @throws MalformedException unless there are 1 to 64 well-formed lines, each ending in a line feed
     */
    public static List<Line> signatures(String signatureLines) throws MalformedException {
        if (!signatureLines.endsWith("\n")) {
            throw new MalformedException(
                    signatureLines.isEmpty()
                            ? "checkpoint has no signature"
                            : "checkpoint does not end with a line feed");
        }
        String[] lines =
                signatureLines.substring(0, signatureLines.length() - 1).split("\n", -1);
        if (lines.length > Checkpoint.SIGNATURES_MAX) {
            throw new MalformedException("checkpoint has " + lines.length + " signature lines, at most 64 are allowed");
        }
        List<Line> signatures = new ArrayList<>(lines.length);
        for (int i = 0; i < lines.length; i++) {
            signatures.add(signature(lines[i], i + 1));
        }
        return List.copyOf(signatures);
    }

    private static Line signature(String line, int number) throws MalformedException {
        int space = line.indexOf(' ', DASH.length());
        String name = line.startsWith(DASH) && space > 0 ? line.substring(DASH.length(), space) : "";
        byte[] bytes = isKeyName(name) ? CanonicalBase64.decode(line.substring(space + 1)) : null;
        if (bytes == null || bytes.length <= KEY_ID_LENGTH) {
            throw new MalformedException("signature line " + number
                    + " of the checkpoint does not have the form '\u2014 name base64', with 5 bytes or more");
        }
        byte[] signature = new byte[bytes.length - KEY_ID_LENGTH];
        System.arraycopy(bytes, KEY_ID_LENGTH, signature, 0, signature.length);
        return new Line(name, HexFormat.of().formatHex(bytes, 0, KEY_ID_LENGTH), signature);
    }

    /** Returns the SHA-256 of an origin in hex, which identifies the log when an auditor queries a witness. */
    public static String hashOf(String origin) {
        return HexFormat.of().formatHex(Sha256.digest().digest(origin.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns whether a string is a valid key name: not empty, and without {@code +}, spaces or control characters. */
    public static boolean isKeyName(String name) {
        return !name.isEmpty()
                && name.chars().noneMatch(c -> c == '+' || Character.isISOControl(c) || Character.isSpaceChar(c));
    }

    /**
     * Returns this note with additional signature lines, which replace any existing lines of the same keys.
     *
     * @throws IllegalArgumentException if there would be more than 64 lines
     */
    public SignedNote with(List<Line> more) {
        Predicate<Line> stays = line ->
                more.stream().noneMatch(other -> other.name.equals(line.name) && other.keyId.equals(line.keyId));
        return signedBy(
                Stream.concat(signatures.stream().filter(stays), more.stream()).toList());
    }

    /**
     * Returns a note with the same text and only the given signature lines.
     *
     * @throws IllegalArgumentException unless there are 1 to 64 lines
     */
    public SignedNote signedBy(List<Line> lines) {
        try {
            return parse(lines.stream().map(Line::toString).collect(Collectors.joining("", text + "\n", "")));
        } catch (MalformedException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Returns the signed text: everything before the blank line, including the final line feed. */
    public String text() {
        return text;
    }

    /** Returns the note's first line, which names the log. */
    public String origin() {
        return origin;
    }

    /** Returns the number of leaves in the log's Merkle tree. */
    public long treeSize() {
        return treeSize;
    }

    /** Returns the Merkle root of the log's first {@link #treeSize()} leaves. */
    public Hash root() {
        return root;
    }

    /** Returns the signature lines, in the order of the note. */
    public List<Line> signatures() {
        return signatures;
    }

    /** Returns the complete note: the text, a blank line and the signature lines. */
    @Override
    public String toString() {
        return note;
    }
}
