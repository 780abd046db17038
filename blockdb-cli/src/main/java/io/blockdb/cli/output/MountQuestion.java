package io.blockdb.cli.output;

/**
 * Recognises the storage engine's hint that an empty {@code ledger/} directory may be an unmounted volume. Commands
 * give that hint priority over all other repair advice.
 */
public final class MountQuestion {
    private MountQuestion() {}

    /** Returns whether an engine message asks the user to check that the ledger's volume is mounted. */
    public static boolean isIn(String message) {
        return message.contains("is it mounted?");
    }
}
