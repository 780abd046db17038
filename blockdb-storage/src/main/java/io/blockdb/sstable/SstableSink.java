package io.blockdb.sstable;

import java.io.IOException;

/** Receives every entry of an SSTable during its verification, in order. Threading: called by the verifying thread. */
public interface SstableSink {
    /** Ignores all entries. */
    SstableSink NONE = new SstableSink() {
        @Override
        public void opened(boolean direct) {}

        @Override
        public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int valueOffset, int valueLength) {}
    };

    /** Reports that the file was opened. {@code direct} is true if its reads bypass the operating system's cache. */
    void opened(boolean direct);

    /**
     * Receives an entry.
     *
     * @param pageOffset offset of its page in the file
     * @param key the index key: table, zero byte, key
     * @param page contains the index value at {@code valueOffset}; must not be kept
     */
    void entry(long pageOffset, byte[] key, long sequence, byte[] page, int valueOffset, int valueLength)
            throws IOException;
}
