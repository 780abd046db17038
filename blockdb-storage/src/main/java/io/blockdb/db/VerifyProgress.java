package io.blockdb.db;

/** A listener for the progress of a verification. The verifying thread calls it periodically. */
@FunctionalInterface
public interface VerifyProgress {
    /**
     * Reports progress.
     *
     * @param bytesDone the number of bytes verified so far
     * @param bytesTotal the uncompressed size of the ledger in bytes, plus that of the index unless the scope is
     *     {@linkplain VerifyScope#quick quick}
     * @param blocks the number of blocks verified so far
     */
    void checked(long bytesDone, long bytesTotal, long blocks);
}
