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
 * The witnesses of this server's ledgers, and the witness that it is for others.
 *
 * <p>Threading: any thread.
 */
public final class WitnessSetup implements Closeable {
    private static final int FILE_MAX = 4096;

    private final List<RemoteWitness> witnesses;
    private final @Nullable String secret;
    private final @Nullable Witness own;

    /** @throws IOException if the secret or the witness's directory cannot be used */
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

    /** An anchor for each witness of the settings. */
    public List<Anchor> anchors() {
        return witnesses.stream()
                .<Anchor>map(witness -> new WitnessAnchor(witness, this::signer))
                .toList();
    }

    /**
     * The key that a witness must register for the ledger with this origin.
     *
     * @throws StoreException if the server has no secret for such keys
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
     * The witness that this server is.
     *
     * @throws StoreException if it is none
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
