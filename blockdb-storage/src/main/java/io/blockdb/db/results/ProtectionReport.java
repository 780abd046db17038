package io.blockdb.db.results;

import java.util.List;

/**
 * What a restore has done with the protections in the blocks that it has left out.
 *
 * @param carried a sentence for each that it has repeated in the restored database
 * @param leftOut a sentence for each that the restored database lacks
 * @param noAdmin whether the restored blocks have an admin, but none can log in any more
 * @param keysChanged whether it has retired a signing key
 */
public record ProtectionReport(List<String> carried, List<String> leftOut, boolean noAdmin, boolean keysChanged) {
    /** That of a restore that has taken all blocks. */
    public static final ProtectionReport NONE = new ProtectionReport(List.of(), List.of(), false, false);
}
