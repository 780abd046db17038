package io.blockdb.base;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a file is corrupt: a checksum, a hash or a structure is wrong. The exception gives the file and the offset.
 *
 * <p>The message looks like {@code 000012.sst @40960+4096: page checksum mismatch: expected 9f3a11c2, found 9f3a11c3}.
 */
public final class CorruptionException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;
    private final long length;
    private final String reason;

    /**
     * Creates an exception for {@code length} corrupt bytes at {@code offset} in {@code file}.
     *
     * @param file the file's path relative to the data directory, or its name
     * @param offset the byte offset of the corrupt structure in the file
     * @param length the length of the corrupt structure in bytes; 0 if it is unknown
     * @param reason what was expected and what was found
     */
    public CorruptionException(String file, long offset, long length, String reason) {
        this(file, offset, length, reason, null);
    }

    /**
     * Creates an exception for {@code length} corrupt bytes at {@code offset} in {@code file}, with the failure that
     * revealed the corruption as its cause.
     */
    public CorruptionException(String file, long offset, long length, String reason, @Nullable Throwable cause) {
        super(file + " @" + offset + (length > 0 ? "+" + length : "") + ": " + reason, cause);
        this.file = file;
        this.offset = offset;
        this.length = length;
        this.reason = reason;
    }

    /** Returns an exception with the same location but a different reason, and with this exception as its cause. */
    public CorruptionException toldAs(String otherReason) {
        return new CorruptionException(file, offset, length, otherReason, this);
    }

    /** Returns whether another exception reports the same file and offset. */
    public boolean isAt(CorruptionException other) {
        return file.equals(other.file) && offset == other.offset;
    }

    /** Returns the corrupt file's path relative to the data directory, or its name. */
    public String file() {
        return file;
    }

    /** Returns the byte offset of the corrupt structure in the file. */
    public long offset() {
        return offset;
    }

    /** Returns what was expected and what was found: the message without the location. */
    public String reason() {
        return reason;
    }

    /** Returns the length of the corrupt structure in bytes, or 0 if it is unknown. */
    public long length() {
        return length;
    }
}
