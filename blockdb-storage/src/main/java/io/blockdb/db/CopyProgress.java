package io.blockdb.db;

/**
 * A listener for the progress of a long operation, such as a backup, a restore or an index build. The thread that does
 * the work calls it periodically.
 */
@FunctionalInterface
public interface CopyProgress {
    /**
     * Reports progress. The unit is bytes, unless the method that takes this listener names another one.
     *
     * @param bytesDone the amount of work completed so far
     * @param bytesTotal the total amount of work; 0 if it is unknown
     */
    void done(long bytesDone, long bytesTotal);
}
