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
 * Gives access to a node's private keys, in three places: the files {@code keys/KEYID.pem} in the data directory, the
 * configured key file (the <i>given</i> key), and the configured external signers. Keys are never deleted, and their
 * content never appears in a message. A signer is selected only by the options, never by the data directory, which may
 * be untrusted.
 *
 * <p>Threading: any thread may read, but only one at a time may write.
 */
public final class KeyFiles {
    /** The size limit for a private key file, in bytes. A real one has about 120. */
    private static final int LENGTH_MAX = 64 << 10;

    private static final Pattern PEM = Pattern.compile("-----BEGIN PRIVATE KEY-----[^-]*+-----END PRIVATE KEY-----");

    /** The ASN.1 tag SEQUENCE, with which a DER-encoded key begins. */
    private static final byte DER_SEQUENCE = 0x30;

    private static final String ENDING = ".pem";
    private static final String TEMPORARY = ".tmp";

    private static final Logger LOG = LoggerFactory.getLogger(KeyFiles.class);

    private final FileSystem fileSystem;
    private final Path directory;
    private volatile @Nullable Path configuredFile;
    private final @Nullable ExternalSigner signer;
    private final List<ExternalSigner> signers;

    /** The ledger's compromised keys, which must not sign; null if this instance is not used for signing. */
    private final @Nullable CompromisedKeys compromisedKeys;

    /**
     * A one-entry cache from PEM text to its parsed key. The key file is reread for each signature, but parsing it
     * takes a millisecond.
     */
    private volatile Map.@Nullable Entry<String, SigningKey> parsed;

    /** A one-entry cache for {@link #verifierKey}: its last private key and result. */
    private volatile Map.@Nullable Entry<SigningKey, VerifierKey> derived;

    private KeyFiles(Path directory, Options options, @Nullable CompromisedKeys compromisedKeys) {
        this.compromisedKeys = compromisedKeys;
        this.fileSystem = options.environment().fileSystem();
        this.directory = directory;
        this.configuredFile = options.signingKey();
        this.signer = externalSigner(options.signer(), options);
        this.signers = Stream.of(signer, externalSigner(options.previousSigner(), options))
                .filter(Objects::nonNull)
                .toList();
    }

    private static @Nullable ExternalSigner externalSigner(@Nullable KeyHolder holder, Options options) {
        return holder == null || options.readOnly() ? null : new ExternalSigner(holder);
    }

    public static KeyFiles of(DataDirectory directory, Options options) {
        return new KeyFiles(directory.keys(), options, null);
    }

    /**
     * Creates the instance with which an open database signs. Unless the database is read-only, it recognises
     * compromised keys.
     */
    static KeyFiles toSign(DataDirectory directory, Options options, CompromisedKeys compromisedKeys) {
        return new KeyFiles(directory.keys(), options, options.readOnly() ? null : compromisedKeys);
    }

    /** Creates an instance for the database whose data directory is {@code root}. */
    public static KeyFiles in(Path root, Options options) {
        return new KeyFiles(DataDirectory.keysIn(root), options, null);
    }

    /** Creates an instance for the key files in an arbitrary directory. */
    public static KeyFiles at(Path folder, Options options) {
        return new KeyFiles(folder, options, null);
    }

    /**
     * Returns whether the data directory, the configured key file or an external signer has the private key of
     * {@code key}.
     *
     * @throws CannotSignException if the key is not found and an external signer is down, so that the result is unknown
     */
    public boolean holds(VerifierKey key) throws IOException {
        learn();
        if (has(key.keyId()) || outsideWith(key) != null || isGiven(key)) {
            return true;
        }
        requireSignersWorking();
        return false;
    }

    /**
     * Returns whether a key was reported as compromised, and so must not sign. Always false if this instance is not
     * used for signing.
     */
    boolean isStolen(VerifierKey key) throws IOException {
        return compromisedKeys != null && compromisedKeys.has(key.keyId());
    }

    /** Returns whether the configured key file contains the private key of {@code key}. */
    boolean isGiven(VerifierKey key) throws IOException {
        SigningKey configured = readGiven();
        return configured != null && configured.verifierKey(key.origin()).equals(key);
    }

    /**
     * Returns {@link SigningKey#verifierKey}, and caches the result to avoid validating the same public key for every
     * signature.
     */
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

    /** Returns the configured external signer, or null if there is none or the database is read-only. */
    @Nullable
    ExternalSigner signer() {
        return signer;
    }

    /** Returns the configured external signers: the current one, then the previous one. Either may be absent. */
    List<ExternalSigner> signers() {
        return signers;
    }

    /** Fetches the public keys of each external signer, unless they are cached. */
    void learn() {
        signers().forEach(ExternalSigner::learn);
    }

    /** Returns the external signer whose cached public keys include {@code key}, or null. Calls no signer. */
    @Nullable
    ExternalSigner outsideWith(VerifierKey key) {
        return signers().stream().filter(each -> each.has(key)).findFirst().orElse(null);
    }

    /**
     * Fails fast if any external signer is considered down.
     *
     * @throws CannotSignException if the last call or probe of a signer failed
     */
    void requireSignersWorking() throws CannotSignException {
        for (ExternalSigner each : signers()) {
            each.requireWorking();
        }
    }

    /**
     * Returns the newest public key of the external signer or, without a signer, that of the configured key file.
     * Returns null if neither is configured.
     *
     * @throws CannotSignException if that key cannot sign at present
     */
    @Nullable
    VerifierKey configuredKey(Origin origin) throws IOException {
        SigningKey file = signer == null ? readGiven() : null;
        return file == null ? newestOfSigner(origin) : file.verifierKey(origin);
    }

    /**
     * Returns the newest public key of the external signer, or null if none is configured.
     *
     * @throws CannotSignException if the signer cannot sign with that key at present
     */
    public @Nullable VerifierKey newestOfSigner(Origin origin) throws IOException {
        return signer == null ? null : VerifierKey.of(origin, signer.newest());
    }

    /**
     * Takes a key out of use by renaming its file to {@code KEYID.pem.unused}. Returns false if there is no such key
     * file.
     */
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

    /** Returns the path of the configured key file; null if there is none, or after {@link #leaveGiven}. */
    @Nullable
    Path given() {
        return configuredFile;
    }

    /** Ignores the configured key file from now on. Called when a key in the data directory has replaced that key. */
    void leaveGiven() {
        configuredFile = null;
    }

    /** Returns the path of a key's file in the key directory, whether or not it exists. */
    public Path path(String keyId) {
        return directory.resolve(keyId + ENDING);
    }

    /**
     * Reads the private key in the configured key file. Returns null if none is configured.
     *
     * @throws CannotSignException if the file is missing or contains no valid key
     */
    @Nullable
    public SigningKey readGiven() throws IOException {
        Path file = configuredFile;
        if (file == null) {
            return null;
        }
        if (!fileSystem.exists(file)) {
            throw new CannotSignException(
                    "the signing key " + file + " does not exist; configure the file that contains it");
        }
        return read(file);
    }

    /** Returns whether the key directory has a file for this key id. */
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
     * Reads the private keys from all files in the key directory, whatever their names. If the directory's path names a
     * file instead, reads the keys in that file.
     *
     * @throws CannotSignException if that single file contains no key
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

    /**
     * Reads all private keys in a file, which a user may have concatenated from several PEM files, with other text in
     * between. Stops without an error at the first malformed key.
     */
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

    /** Returns the private key in a file, or null if the file is missing or contains something else. */
    public @Nullable SigningKey readIfKey(Path file) throws IOException {
        try {
            return fileSystem.exists(file) && !fileSystem.isDirectory(file) ? read(file) : null;
        } catch (CannotSignException noKey) {
            return null;
        }
    }

    /** Durably creates the key directory, unless it exists. */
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

    /** Converts the bytes of a key file to PEM text. They may be DER, or PEM as a text editor has saved it. */
    public static String pem(byte[] file) {
        return file.length > 0 && file[0] == DER_SEQUENCE ? pemOf(file) : KeyFileText.decode(file);
    }

    private static String pemOf(byte[] der) {
        return "-----BEGIN PRIVATE KEY-----\n" + Base64.getEncoder().encodeToString(der)
                + "\n-----END PRIVATE KEY-----\n";
    }

    /**
     * Durably writes a new private key, readable only by its owner. It is written to a temporary file and then renamed,
     * because a backup or verification may read the directory concurrently.
     */
    public void write(String keyId, SigningKey key) throws IOException {
        byte[] pem = key.toPem().getBytes(StandardCharsets.US_ASCII);
        AtomicFileWriter.writePrivate(fileSystem, directory, keyId + ENDING, keyId + ENDING + TEMPORARY, pem);
    }

    /**
     * Returns the public keys of all {@code .pem} files in the key directory, named after the ledger {@code origin}.
     * Skips files that are not keys, or that this user may not read.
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
     * Returns a private key that was generated for this ledger but has no entry in {@code _keys}, as an interrupted
     * rotation leaves behind; null if there is none. Skips invalid files, compromised keys and keys of other ledgers.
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
