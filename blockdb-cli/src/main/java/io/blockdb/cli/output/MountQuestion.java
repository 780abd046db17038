package io.blockdb.cli.output;

/**
 * The engine asks whether the volume of an empty {@code ledger/} is mounted. That question comes before all other
 * advice.
 */
public final class MountQuestion {
    private MountQuestion() {}

    /** Whether a message of the engine asks it. */
    public static boolean isIn(String message) {
        return message.contains("is it mounted?");
    }
}
