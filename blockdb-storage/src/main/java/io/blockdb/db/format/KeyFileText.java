package io.blockdb.db.format;

import io.blockdb.proof.SavedText;

/**
 * Decodes the text of a key file whose encoding or white space an editor or a password manager may have changed.
 *
 * <p>Threading: thread-safe.
 */
public final class KeyFileText {
    private KeyFileText() {}

    /**
     * Decodes a file in UTF-8 or UTF-16, removes byte order marks, and normalises line ends to line feeds and other
     * white space to spaces. The file's line ends may already have been replaced by spaces or lost, so a parser must
     * not rely on them.
     */
    public static String decode(byte[] file) {
        return SavedText.decode(file)
                .replace("\uFEFF", "")
                .replaceAll("\\R", "\n")
                .replaceAll("\\h", " ");
    }
}
