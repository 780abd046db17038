package io.blockdb.db;

import java.nio.file.Path;
import java.util.List;

/**
 * Where copies of an erased value may remain.
 *
 * @param quarantined files in the data directory that contain old bytes of the ledger: data put aside, and files of an
 *     interrupted repair
 * @param backups directories of known backups that contain the value. An erasure does not change backups
 * @param warnings sentences about the other places, with what to do: another key of the Redis protocol, a database that
 *     this one continues, or a continuous backup that a server has written from this directory
 */
public record ErasureCopies(List<Path> quarantined, List<Path> backups, List<String> warnings) {
    /** Copies without warnings. */
    public ErasureCopies(List<Path> quarantined, List<Path> backups) {
        this(quarantined, backups, List.of());
    }
}
