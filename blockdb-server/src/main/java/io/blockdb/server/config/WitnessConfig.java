package io.blockdb.server.config;

import io.blockdb.proof.NoteKey;
import io.blockdb.witness.Witness;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who witnesses this server's ledgers, and which logs it witnesses itself.
 *
 * @param witnesses those that get its checkpoints
 * @param submissionSecretFile the secret behind the submission keys; null only if there are no witnesses
 * @param name its own name as a witness
 * @param directory its files as a witness; null: it is none
 * @param logs the logs that it cosigns
 */
public record WitnessConfig(
        List<Remote> witnesses,
        @Nullable Path submissionSecretFile,
        String name,
        @Nullable Path directory,
        List<Witness.Log> logs) {
    /**
     * A witness of this server's ledgers. {@link #toString} is its form in the settings.
     *
     * @param key its key
     * @param prefix its address, without {@code /add-checkpoint}
     */
    public record Remote(NoteKey key, URI prefix) {
        @Override
        public String toString() {
            return key + " " + prefix;
        }
    }
}
