package io.blockdb.db;

import java.nio.file.Path;
import java.util.List;

/**
 * The locations where copies of an erased value may remain.
 *
 * @param quarantined files in the data directory that contain old ledger bytes: quarantined data, and leftovers of an
 *     interrupted repair. {@link BlockDb#purgeQuarantine} deletes them
 * @param backups the directories of the known snapshot backups that may contain the value. An erasure does not modify
 *     them
 * @param warnings messages about other locations, each with advice: another key of the Redis protocol, a predecessor of
 *     this database, or a continuous backup that a server has written from this directory
 */
public record ErasureCopies(List<Path> quarantined, List<Path> backups, List<String> warnings) {
    /** Creates a result without warnings. */
    public ErasureCopies(List<Path> quarantined, List<Path> backups) {
        this(quarantined, backups, List.of());
    }
}
