package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.io.Environment;
import io.blockdb.proof.NoteKey;
import io.blockdb.proof.NoteSigner;
import io.blockdb.server.config.AnchorSettings;
import io.blockdb.server.config.FileErrorText;
import io.blockdb.server.config.RemoteWitness;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.WitnessSettings;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.witness.Witness;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sets up both sides of witnessing: the external witnesses that cosign this server's checkpoints, and this server's own
 * witness for other logs.
 *
 * <p>Threading: thread-safe.
 */
public final class WitnessSetup implements Closeable {
    private static final int FILE_MAX = 4096;

    private final List<RemoteWitness> witnesses;
    private final @Nullable String secret;
    private final @Nullable Witness own;

    /**
     * Reads the submission secret, and opens this server's own witness, if they are configured.
     *
     * @throws IOException if the secret's file or the witness's directory cannot be used
     */
    public WitnessSetup(ServerConfig config, Environment environment) throws IOException {
        Path secretFile = config.get(AnchorSettings.SUBMISSION_SECRET_FILE).orElse(null);
        String name = config.get(WitnessSettings.NAME).orElse(null);
        this.witnesses = config.get(AnchorSettings.WITNESSES);
        this.secret = secretFile == null ? null : secret(secretFile);
        this.own = name == null
                ? null
                : Witness.open(
                        environment,
                        config.get(WitnessSettings.DIRECTORY).orElseThrow(),
                        name,
                        config.get(WitnessSettings.LOGS));
    }

    private static String secret(Path file) throws IOException {
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            text = new String(in.readNBytes(FILE_MAX), ISO_8859_1).strip();
        } catch (IOException e) {
            throw new IOException("anchors.submission_secret_file cannot be read: " + FileErrorText.text(e), e);
        }
        if (!text.matches("[!-~]{32,1024}")) {
            throw new IOException("anchors.submission_secret_file: " + file + " must have one line of 32 to 1,024"
                    + " ASCII characters without spaces: draw one with 'openssl rand -hex 32'");
        }
        return text;
    }

    /** Returns an anchor for each witness in {@code anchors.witnesses}. */
    public List<Anchor> anchors() {
        return witnesses.stream()
                .<Anchor>map(witness -> new WitnessAnchor(witness, this::signer))
                .toList();
    }

    /**
     * Returns the public key that a witness must register to accept submissions for the ledger with the given origin.
     *
     * @throws StoreException if {@code anchors.submission_secret_file} is not set
     */
    public NoteKey submissionKey(String origin) {
        return signer(origin).key();
    }

    private NoteSigner signer(String origin) {
        if (secret == null) {
            throw new StoreException(
                    ErrorCode.CONFLICT, "this server has no submission keys: set anchors.submission_secret_file");
        }
        return NoteSigner.ofSubmissions(origin, secret);
    }

    /**
     * Returns the witness that this server runs for other logs.
     *
     * @throws StoreException if {@code witness.name} is not set
     */
    public Witness own() {
        if (own == null) {
            throw new StoreException(
                    ErrorCode.NOT_FOUND, "this server is no witness: its operator has not set witness.name");
        }
        return own;
    }

    @Override
    public void close() throws IOException {
        if (own != null) {
            own.close();
        }
    }
}
