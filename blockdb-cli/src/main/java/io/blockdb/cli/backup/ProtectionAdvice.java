package io.blockdb.cli.backup;

import io.blockdb.db.RestoreResult;
import io.blockdb.db.results.ProtectionReport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The advice that {@code restore} prints about <i>protections</i> that came after the restored blocks. Protections are
 * legal holds, retention extensions, permission revocations and key retirements. {@code WaysBackTest} runs the commands
 * in these messages.
 */
final class ProtectionAdvice {
    static final String SKIP = "--skip-later-protections";

    static final String ERASURE_WAITS = "automatic erasure (--erase-after) is paused, because legal holds or retention"
            + " extensions may have been lost. Once the server is running, check both as an admin, and"
            + " run 'blockdb-cli --url URL erase --resume'";

    private ProtectionAdvice() {}

    /**
     * Returns the notes that apply to a restore's result.
     *
     * @param onlySigned whether {@code --key} was given, so that only signed changes were carried over
     * @param skipped whether {@link #SKIP} was given
     */
    static List<String> of(RestoreResult result, Path directory, boolean onlySigned, boolean skipped) {
        ProtectionReport report = result.protections();
        List<String> notes = new ArrayList<>();
        if (!skipped && !report.carried().isEmpty()) {
            notes.add("check what was carried over. If an intruder has made those changes, restore into a new directory"
                    + " with " + SKIP);
        }
        if (!report.leftOut().isEmpty()) {
            notes.add("before clients connect, repeat those of your changes that were not carried over"
                    + (onlySigned && !skipped && result.lostEntries() > 0
                            ? ". Their blocks are not covered by a signature. If you know that these changes are"
                                    + " yours, restore into a new directory without --key to carry them over"
                            : ""));
        }
        if (result.lostEntries() > 0 && result.damagedObjects() > 0) {
            notes.add("the blocks missing from the backup may have contained erasures, legal holds, permission"
                    + " revocations and key rotations. Repeat those operations");
        }
        if (report.keysChanged()) {
            notes.add("use the private keys that you saved last. The last valid blocks of the retired keys"
                    + " have changed, so distribute a new key list");
        }
        if (report.noAdmin()) {
            String here = SigningAdvice.commandFor(directory);
            notes.add(
                    "no admin can log in any more. After you have deleted PAST, and before you start the server, run '"
                            + here + " auth add-principal NAME --role admin' and '" + here
                            + " auth token create NAME'");
        }
        return notes;
    }
}
