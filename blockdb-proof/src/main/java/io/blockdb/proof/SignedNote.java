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
 * The checkpoint of any log (C2SP signed-note and tlog-checkpoint). A {@link Checkpoint} is one whose origin names a
 * ledger. An instance has the right form, and says nothing about its signatures. Immutable.
 *
 * @hidden
 */
@Internal
public final class SignedNote {
    /** A line of a signature begins with an em dash, U+2014, and a space. */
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
     * A signature line. {@link #toString} is its form in a note, with the line feed.
     *
     * @param name key name
     * @param keyId 8 lower-case hex digits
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
     * The text of bytes.
     *
     * @throws MalformedException if they are not UTF-8
     */
    public static String decode(byte[] note) throws MalformedException {
        String text = Utf8.decode(note);
        if (text == null) {
            throw new MalformedException("checkpoint is not UTF-8");
        }
        return text;
    }

    /**
     * Parses a note.
     *
     * @throws MalformedException if any rule of its form is violated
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
        // The text ends with a line feed, so the last piece is empty.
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
     * Parses signature lines.
     *
     * @throws MalformedException unless there are 1 to 64, each with its line feed
     */
    public static List<Line> signatures(String lower) throws MalformedException {
        if (!lower.endsWith("\n")) {
            throw new MalformedException(
                    lower.isEmpty() ? "checkpoint has no signature" : "checkpoint does not end with a line feed");
        }
        String[] lines = lower.substring(0, lower.length() - 1).split("\n", -1);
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

    /** The SHA-256 of an origin in hex, by which an auditor names a log to a witness. */
    public static String hashOf(String origin) {
        return HexFormat.of().formatHex(Sha256.digest().digest(origin.getBytes(StandardCharsets.UTF_8)));
    }

    /** Whether a key may have this name. */
    public static boolean isKeyName(String name) {
        return !name.isEmpty()
                && name.chars().noneMatch(c -> c == '+' || Character.isISOControl(c) || Character.isSpaceChar(c));
    }

    /**
     * This note with further lines. They replace the lines of the same keys.
     *
     * @throws IllegalArgumentException if there would be more than 64
     */
    public SignedNote with(List<Line> more) {
        Predicate<Line> stays = line ->
                more.stream().noneMatch(other -> other.name.equals(line.name) && other.keyId.equals(line.keyId));
        return signedBy(
                Stream.concat(signatures.stream().filter(stays), more.stream()).toList());
    }

    /**
     * The same text with other lines.
     *
     * @throws IllegalArgumentException unless there are 1 to 64
     */
    public SignedNote signedBy(List<Line> lines) {
        try {
            return parse(lines.stream().map(Line::toString).collect(Collectors.joining("", text + "\n", "")));
        } catch (MalformedException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** What is signed: all before the blank line. */
    public String text() {
        return text;
    }

    /** The name of the log. */
    public String origin() {
        return origin;
    }

    /** Number of leaves. */
    public long treeSize() {
        return treeSize;
    }

    /** Root of the tree with {@link #treeSize} leaves. */
    public Hash root() {
        return root;
    }

    /** The signature lines, in order. */
    public List<Line> signatures() {
        return signatures;
    }

    /** The complete note. */
    @Override
    public String toString() {
        return note;
    }
}
