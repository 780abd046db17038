package io.blockdb.db.results;

import java.util.List;

/**
 * Reports what a restore did with the protections in the blocks that it omitted. Protections are legal holds, longer
 * retention periods, permission revocations and key retirements.
 *
 * @param carried a sentence for each protection that was reapplied to the restored database
 * @param leftOut a sentence for each protection that the restored database lacks
 * @param noAdmin whether the restored blocks have an admin, but no admin can log in any more
 * @param keysChanged whether the restore retired a signing key
 */
public record ProtectionReport(List<String> carried, List<String> leftOut, boolean noAdmin, boolean keysChanged) {
    /** The empty report, for a restore that omitted no blocks. */
    public static final ProtectionReport NONE = new ProtectionReport(List.of(), List.of(), false, false);
}
