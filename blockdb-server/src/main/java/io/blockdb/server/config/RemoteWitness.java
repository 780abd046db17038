package io.blockdb.server.config;

import io.blockdb.proof.MalformedException;
import io.blockdb.proof.NoteKey;
import java.net.URI;
import java.util.Optional;

/**
 * An external witness that cosigns this server's checkpoints. {@link #toString} returns its form in
 * {@code anchors.witnesses}.
 *
 * @param key the witness's public key
 * @param prefix the witness's base URL, without {@code /add-checkpoint}
 */
public record RemoteWitness(NoteKey key, URI prefix) {
    static Optional<RemoteWitness> parse(String text) {
        String[] words = text.strip().split(" +", -1);
        try {
            NoteKey key = NoteKey.ofWitness(words[0]);
            return words.length == 2 && words[1].matches("[^?#]*") && key.name().matches("\\P{C}{1,200}")
                    ? AnchorSettings.webAddress(words[1]).map(prefix -> new RemoteWitness(key, prefix))
                    : Optional.empty();
        } catch (MalformedException e) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return key + " " + prefix;
    }
}
