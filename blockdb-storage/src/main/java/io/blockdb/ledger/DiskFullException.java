package io.blockdb.ledger;

import java.io.IOException;
import java.util.Locale;

/** The disk has too little free space for a write. Nothing was written, and reads still work. */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1L;

    /** For the refusal of another process. */
    public DiskFullException(String message) {
        super(message);
    }

    /** For a file system with {@code usable} free bytes, if writes are refused below {@code watermark}. */
    public DiskFullException(String directory, long usable, long watermark) {
        super(String.format(
                Locale.ROOT,
                "disk full: %s has %,d bytes free, and writes are refused below %,d; free some space and try again",
                directory,
                usable,
                watermark));
    }

    /**
     * For a write that would leave less than {@code reserve} of the {@code usable} free bytes.
     *
     * @param needed number of bytes that the write takes; 0 or less if they were allocated before
     */
    public DiskFullException(String directory, long needed, long usable, long reserve) {
        super(String.format(
                Locale.ROOT,
                "disk full: %s has %,d bytes free, and this write needs %,d, of which %,d stay free as a reserve; free some space and try again",
                directory,
                usable,
                reserve + Math.max(0, needed),
                reserve));
    }

    /**
     * For a write that failed because the disk was full, although there was enough space before. The part that was
     * written was removed.
     */
    DiskFullException(String file, long needed, IOException cause) {
        super(
                String.format(
                        Locale.ROOT,
                        "disk full: no room for %,d more bytes of %s; free some space and try again",
                        needed,
                        file),
                cause);
    }
}
