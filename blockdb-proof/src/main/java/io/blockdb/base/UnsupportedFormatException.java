package io.blockdb.base;

import java.io.IOException;

/**
 * Thrown if this release cannot read a file's format. The file is not corrupt, but too new, too old, or from another
 * program.
 */
public final class UnsupportedFormatException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param reason a message that names the file, its format version, and the range of supported versions
     */
    public UnsupportedFormatException(String reason) {
        super(reason);
    }

    /**
     * Creates the exception for a file whose format version is outside the supported range.
     *
     * @param file the file's name
     * @param found the format version in the file
     * @param oldest the oldest supported version
     * @param newest the newest supported version
     */
    public static UnsupportedFormatException version(String file, int found, int oldest, int newest) {
        String why = found > newest ? "is too new: use a newer BlockDB" : "is too old";
        return new UnsupportedFormatException(file + ": format version " + found + " " + why + " (this version reads "
                + oldest + " to " + newest + ")");
    }
}
