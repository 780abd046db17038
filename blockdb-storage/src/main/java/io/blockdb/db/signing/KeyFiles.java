package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.KeyFileText;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The private keys: {@code keys/KEYID.pem} in the data directory, and the configured file, and the configured signers.
 * Keys are never deleted, and their content is never shown. Only the options name a signer, never the directory.
 *
 * <p>Threading: any thread; only one at a time may write.
 */
public final class KeyFiles {
    /** A private key file has about 120 bytes. */
    private static final int LENGTH_MAX = 64 << 10;

    private static final Pattern PEM = Pattern.compile("-----BEGIN PRIVATE KEY-----[^-]*+-----END PRIVATE KEY-----");

    /** First byte of DER: a sequence. */
    private static final byte DER_SEQUENCE = 0x30;

    private static final String ENDING = ".pem";
    private static final String TEMPORARY = ".tmp";

    private static final Logger LOG = LoggerFactory.getLogger(KeyFiles.class);

    private final FileSystem fileSystem;
    private final Path directory;
    private volatile @Nullable Path given;
    private final @Nullable ExternalSigner signer;
    private final List<ExternalSigner> signers;

    /** Null if these keys sign nothing. */
    private final @Nullable CompromisedKeys thefts;

    /**
     * The text that was read last, and its key. The file is read for each signature, but parsing takes a millisecond.
     */
    private volatile Map.@Nullable Entry<String, SigningKey> parsed;

    /** The last result of {@link #verifierKey}. */
    private volatile Map.@Nullable Entry<SigningKey, VerifierKey> derived;

    private KeyFiles(Path directory, Options options, @Nullable CompromisedKeys thefts) {
        this.thefts = thefts;
        this.fileSystem = options.environment().fileSystem();
        this.directory = directory;
        this.given = options.signingKey();
        this.signer = outside(options.signer(), options);
        this.signers = Stream.of(signer, outside(options.previousSigner(), options))
                .filter(Objects::nonNull)
                .toList();
    }

    private static @Nullable ExternalSigner outside(@Nullable KeyHolder holder, Options options) {
        return holder == null || options.readOnly() ? null : new ExternalSigner(holder);
    }

    public static KeyFiles of(DataDirectory directory, Options options) {
        return new KeyFiles(directory.keys(), options, null);
    }

    /** The keys with which an open database signs. */
    static KeyFiles toSign(DataDirectory directory, Options options, CompromisedKeys thefts) {
        return new KeyFiles(directory.keys(), options, options.readOnly() ? null : thefts);
    }

    /** The key files of the database in a directory. */
    public static KeyFiles in(Path root, Options options) {
        return new KeyFiles(DataDirectory.keysIn(root), options, null);
    }

    /** The key files in any folder. */
    public static KeyFiles at(Path folder, Options options) {
        return new KeyFiles(folder, options, null);
    }

    /**
     * Whether the data directory, the configured file or a signer has the private side of a key.
     *
     * @throws CannotSignException if a signer has never answered, so that this is unknown
     */
    public boolean holds(VerifierKey key) throws IOException {
        learn();
        if (has(key.keyId()) || outsideWith(key) != null || isGiven(key)) {
            return true;
        }
        requireSignersWorking();
        return false;
    }

    /** Whether a private key must not be used, wherever it is. */
    boolean isStolen(VerifierKey key) throws IOException {
        return thefts != null && thefts.has(key.keyId());
    }

    /** Whether the configured file has this key. */
    boolean isGiven(VerifierKey key) throws IOException {
        SigningKey configured = readGiven();
        return configured != null && configured.verifierKey(key.origin()).equals(key);
    }

    /** As {@link SigningKey#verifierKey}, without testing the same public key for every signature. */
    VerifierKey verifierKey(SigningKey key, Origin origin) {
        Map.Entry<SigningKey, VerifierKey> known = derived;
        if (known == null
                || !known.getKey().equals(key)
                || !known.getValue().origin().equals(origin)) {
            known = Map.entry(key, key.verifierKey(origin));
            derived = known;
        }
        return known.getValue();
    }

    /** The configured signer, or null. */
    @Nullable
    ExternalSigner signer() {
        return signer;
    }

    /** The signer and the previous signer, as far as they are configured. */
    List<ExternalSigner> signers() {
        return signers;
    }

    /** Asks the signers for their public keys, unless they have told them. */
    void learn() {
        signers().forEach(ExternalSigner::learn);
    }

    /** The signer that is known to have a key, or null. Calls none. */
    @Nullable
    ExternalSigner outsideWith(VerifierKey key) {
        return signers().stream().filter(each -> each.has(key)).findFirst().orElse(null);
    }

    /** @throws CannotSignException if the last call of a signer failed */
    void requireSignersWorking() throws CannotSignException {
        for (ExternalSigner each : signers()) {
            each.requireWorking();
        }
    }

    /**
     * The newest key of the configured signer, or else the key in the configured file. Null if neither is configured.
     *
     * @throws CannotSignException if it cannot sign with that key now
     */
    @Nullable
    VerifierKey configuredKey(Origin origin) throws IOException {
        SigningKey file = signer == null ? readGiven() : null;
        return file == null ? newestOfSigner(origin) : file.verifierKey(origin);
    }

    /**
     * The newest key of the configured signer, or null if none is configured.
     *
     * @throws CannotSignException if it cannot sign with that key now
     */
    public @Nullable VerifierKey newestOfSigner(Origin origin) throws IOException {
        return signer == null ? null : VerifierKey.of(origin, signer.newest());
    }

    /** Renames the file of a key, so that it is not used. Returns whether there was one. */
    public boolean archive(String keyId) throws IOException {
        if (!has(keyId)) {
            return false;
        }
        fileSystem.rename(path(keyId), directory.resolve(keyId + ENDING + ".unused"));
        fileSystem.syncDirectory(directory);
        return true;
    }

    /** Generates a new key. */
    public static SigningKey generate(Environment.Randomness randomness) {
        byte[] seed = new byte[SigningKey.SEED_LENGTH];
        randomness.fill(seed);
        return SigningKey.of(seed);
    }

    /** The configured file, or null. */
    @Nullable
    Path given() {
        return given;
    }

    /** Ignores the configured file from now on, because its key was replaced by one in the data directory. */
    void leaveGiven() {
        given = null;
    }

    /** The path of a key in the data directory. */
    public Path path(String keyId) {
        return directory.resolve(keyId + ENDING);
    }

    /**
     * The key in the configured file, or null if none is configured.
     *
     * @throws CannotSignException if the file contains no key
     */
    @Nullable
    public SigningKey readGiven() throws IOException {
        Path file = given;
        if (file == null) {
            return null;
        }
        if (!fileSystem.exists(file)) {
            throw new CannotSignException(
                    "the signing key " + file + " does not exist; configure the file that contains it");
        }
        return read(file);
    }

    /** Whether the data directory has a file for a key. */
    boolean has(String keyId) throws IOException {
        return fileSystem.exists(path(keyId));
    }

    /**
     * Reads a key from the data directory.
     *
     * @throws CannotSignException if the file contains no key, or a different one
     */
    SigningKey read(String keyId, Origin origin) throws IOException {
        SigningKey key = read(path(keyId));
        String found = verifierKey(key, origin).keyId();
        if (!found.equals(keyId)) {
            throw new CannotSignException(path(keyId) + " contains a different key than its name says: its id would be "
                    + found + ". Restore the file from a backup.");
        }
        return key;
    }

    /**
     * The keys in all files of the folder, whatever their names. If it is a file instead, its key.
     *
     * @throws CannotSignException if that one file contains no key
     */
    public List<SigningKey> readAll() throws IOException {
        if (!fileSystem.isDirectory(directory)) {
            List<SigningKey> keys = readEach(directory);
            return keys.isEmpty() ? List.of(read(directory)) : keys;
        }
        List<SigningKey> keys = new ArrayList<>();
        for (String name : fileSystem.list(directory)) {
            keys.addAll(readEach(directory.resolve(name)));
        }
        return keys;
    }

    /** The keys in a file that people may have joined from several, with remarks between them. */
    private List<SigningKey> readEach(Path file) throws IOException {
        List<SigningKey> keys = new ArrayList<>();
        if (fileSystem.exists(file) && !fileSystem.isDirectory(file)) {
            try {
                for (Matcher each = PEM.matcher(readText(file)); each.find(); ) {
                    keys.add(SigningKey.parsePem(each.group()));
                }
            } catch (CannotSignException | MalformedException noKey) {
                return keys;
            }
        }
        return keys;
    }

    /** The key in a file, or null if there is no such file or it contains something else. */
    public @Nullable SigningKey readIfKey(Path file) throws IOException {
        try {
            return fileSystem.exists(file) && !fileSystem.isDirectory(file) ? read(file) : null;
        } catch (CannotSignException noKey) {
            return null;
        }
    }

    /** Creates the folder, unless it exists. */
    public void createFolder() throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !fileSystem.isDirectory(directory)) {
            fileSystem.createDirectories(directory);
            fileSystem.syncDirectory(parent);
        }
    }

    private String readText(Path path) throws IOException {
        byte[] bytes;
        try (ReadableFile file = fileSystem.openForReading(path)) {
            long size = file.size();
            if (size > LENGTH_MAX) {
                throw new CannotSignException(path + " is not a private key: it has " + size + " bytes");
            }
            bytes = new byte[(int) size];
            file.read(0, bytes, 0, bytes.length);
        }
        return pem(bytes);
    }

    private SigningKey read(Path path) throws IOException {
        String pem = readText(path);
        Map.Entry<String, SigningKey> known = parsed;
        try {
            if (known == null || !known.getKey().equals(pem)) {
                known = Map.entry(pem, SigningKey.parsePem(pem));
                parsed = known;
            }
            return known.getValue();
        } catch (MalformedException e) {
            throw new CannotSignException(
                    path + " cannot be used: " + e.getMessage() + "; it must be an Ed25519 key in PKCS #8 format", e);
        }
    }

    /** The PEM text of a key file, which may be DER, or a text that an editor has saved. */
    public static String pem(byte[] file) {
        return file.length > 0 && file[0] == DER_SEQUENCE ? pemOf(file) : KeyFileText.decode(file);
    }

    private static String pemOf(byte[] der) {
        return "-----BEGIN PRIVATE KEY-----\n" + Base64.getEncoder().encodeToString(der)
                + "\n-----END PRIVATE KEY-----\n";
    }

    /**
     * Writes a new key, readable only by its owner, and syncs it. The file gets its name when it is complete, because a
     * backup or a verification may read the directory meanwhile.
     */
    public void write(String keyId, SigningKey key) throws IOException {
        byte[] pem = key.toPem().getBytes(StandardCharsets.US_ASCII);
        AtomicFileWriter.writePrivate(fileSystem, directory, keyId + ENDING, keyId + ENDING + TEMPORARY, pem);
    }

    /**
     * The public keys of all private keys in the data directory, as keys of a ledger. Skips files that are not keys or
     * cannot be read.
     */
    public List<VerifierKey> verifierKeys(Origin origin) throws IOException {
        List<VerifierKey> keys = new ArrayList<>();
        for (String name : fileSystem.list(directory)) {
            if (name.endsWith(ENDING)) {
                try {
                    keys.add(read(directory.resolve(name)).verifierKey(origin));
                } catch (CannotSignException | AccessDeniedException noKey) {
                    LOG.debug("{}", noKey.getMessage());
                }
            }
        }
        return keys;
    }

    /**
     * A key that was generated for this ledger but has no entry in it, or null. An interrupted rotation leaves such a
     * key. Skips files that are not keys, are stolen or belong to another ledger.
     */
    @Nullable
    SigningKey unpublished(LedgerKeys keys) throws IOException {
        for (String name : fileSystem.list(directory)) {
            String keyId = name.endsWith(ENDING) ? name.substring(0, name.length() - ENDING.length()) : "";
            if (keyId.isEmpty() || keys.find(keyId) != null) {
                continue;
            }
            try {
                SigningKey left = read(keyId, keys.origin());
                if (!isStolen(left.verifierKey(keys.origin()))) {
                    return left;
                }
            } catch (CannotSignException notOurs) {
                LOG.debug("{}", notOurs.getMessage());
            }
        }
        return null;
    }
}
