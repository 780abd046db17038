package io.blockdb.db.format;

import io.blockdb.proof.SavedText;

/**
 * Decodes a key file that an editor or a password manager may have saved.
 *
 * <p>Threading: any thread.
 */
public final class KeyFileText {
    private KeyFileText() {}

    /**
     * The text of a file in UTF-8 or UTF-16. It has no byte order mark, its lines end with a line feed, and its only
     * other white space is the plain space. Line ends may have become spaces or be lost, so a parser must not rely on
     * them.
     */
    public static String decode(byte[] file) {
        return SavedText.decode(file)
                .replace("\uFEFF", "")
                .replaceAll("\\R", "\n")
                .replaceAll("\\h", " ");
    }
}
