package io.blockdb.db.copies;

import io.blockdb.db.BackupRefusedException;

/**
 * Thrown if a continuous backup has disappeared while it was being written, because its disk was unmounted or its
 * objects were deleted. Unlike its superclass, it is worth retrying: the backup resumes when the disk is mounted again.
 */
public final class BackupMissingException extends BackupRefusedException {
    private static final long serialVersionUID = 1L;

    public BackupMissingException(String url) {
        super(url + " has lost restore points and all other objects: they were deleted, or a disk is not mounted. Bring"
                + " them back, or choose another prefix or directory");
    }
}
