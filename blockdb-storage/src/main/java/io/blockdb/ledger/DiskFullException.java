package io.blockdb.ledger;

import java.io.IOException;
import java.util.Locale;

/** The disk has too little free space for a write. Nothing was written, and reads still work. */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception with a complete message, for example one received from another member. */
    public DiskFullException(String message) {
        super(message);
    }

    /**
     * Creates an exception for a write that is rejected because only {@code usable} bytes are free, and writes stop at
     * {@code watermark} free bytes.
     */
    public DiskFullException(String directory, long usable, long watermark) {
        super(String.format(
                Locale.ROOT,
                "disk full: %s has %,d bytes free, and writes are refused below %,d; free some space and try again",
                directory,
                usable,
                watermark));
    }

    /**
     * Creates an exception for a write that is rejected because it would leave fewer than {@code reserve} bytes free.
     *
     * @param needed the number of bytes that the write requires; 0 or less if they are already allocated
     * @param usable the number of bytes that are free now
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
     * Creates an exception for a write that passed the free space check, but then failed because the disk was full. The
     * caller has removed the partially written data.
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
