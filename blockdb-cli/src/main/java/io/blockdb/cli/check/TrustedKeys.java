package io.blockdb.cli.check;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --key} and {@code --threshold} options, which specify the trusted public keys, and the parsing of such
 * keys for other options.
 */
public final class TrustedKeys {
    /**
     * The regular expression that separates two keys of one signer: a comma or white space, such as the line breaks
     * that {@code key} prints.
     */
    public static final String SEPARATOR = "\\s*[,\\s]\\s*";

    /**
     * Matches the key id inside a public key. An argument that matches is never treated as a file name. Otherwise an
     * attacker could substitute a key by planting a file that is named like the real key.
     */
    private static final Pattern KEY = Pattern.compile("\\+[0-9a-f]{8}\\+");

    private static final String PARAGRAPH = "\\n[>\\h\\r]*\\n";
    private static final String LINE = "\\n";

    private static final int FILE_LENGTH_MAX = 1 << 20;

    @Option(
            names = "--key",
            required = true,
            paramLabel = "VKEY[,VKEY...]",
            description = "A signer's public key as printed by 'key', followed by its retired keys (separated by"
                    + " commas or newlines), or a file that contains them. Repeat for each signer, or pass the"
                    + " output of 'key list', which covers all signers.")
    private List<String> signers = List.of();

    @Option(
            names = "--threshold",
            paramLabel = "K",
            description = "Minimum number of signers that must have signed; default: 1. If K is greater than 1, a"
                    + " single --key is read as a list of signers: one per line, or one per paragraph if it"
                    + " contains blank lines.")
    private int threshold = 1;

    /**
     * Returns the keyring that the options specify. It trusts only current keys, unless the caller uses
     * {@link Keyring#forThePast}.
     *
     * @throws UsageException if a key is invalid, or the threshold does not fit the number of signers
     */
    public Keyring keyring(ErrorOutput messages) {
        return keyring(signers, threshold, messages::note);
    }

    /** Returns whether {@code --key} is a key list (the output of {@code key list}) rather than plain keys. */
    boolean isList() {
        return list("--key", signers) != null;
    }

    /**
     * Returns the plain keys that may be retired, because a later key of the same signer and ledger follows them. The
     * result is empty for a key list, which records retirement explicitly.
     */
    List<VerifierKey> followed() {
        List<VerifierKey> followed = new ArrayList<>();
        for (String text : signers.stream().map(TrustedKeys::text).toList()) {
            boolean byLine = threshold > 1
                    && signers.size() == 1
                    && parts(text, PARAGRAPH).size() == 1;
            for (String signer : KeyList.isKeyList(text) ? List.<String>of() : parts(text, byLine ? LINE : PARAGRAPH)) {
                Map<Origin, VerifierKey> last = new HashMap<>();
                for (VerifierKey key : keysIn("--key", signer)) {
                    VerifierKey before = last.put(key.origin(), key);
                    if (before != null) {
                        followed.add(before);
                    }
                }
            }
        }
        return followed;
    }

    /**
     * Parses an option's values as a key list. Returns null if they are plain keys, or empty.
     *
     * @param written the option's values: the text of the keys, or the name of a file that contains it
     * @throws UsageException if the list is invalid, or is combined with other keys
     */
    public static @Nullable KeyList list(String option, List<String> written) {
        List<String> texts = written.stream().map(TrustedKeys::text).toList();
        if (texts.size() > 1 && texts.stream().anyMatch(KeyList::isKeyList)) {
            throw new UsageException(option + ": a key list names all signers, so give no other key beside it");
        }
        // If the option splits its argument at spaces, each word of the key list is a separate value, so rejoin them.
        String text = texts.size() == 1 ? texts.get(0) : String.join(" ", written);
        try {
            return KeyList.isKeyList(text) ? KeyList.parse(text) : null;
        } catch (MalformedException e) {
            throw new UsageException(option + ": " + Text.printable(e.getMessage()));
        }
    }

    /**
     * Parses public keys like {@link #parse}, but omits those that a key list marks as retired. Results about the
     * current state must be signed by the remaining keys.
     *
     * @throws UsageException if a key is invalid, or a ledger in the key list has no current key
     */
    public static List<VerifierKey> current(String option, List<String> written) {
        KeyList list = list(option, written);
        if (list == null) {
            return parse(option, written);
        }
        Keyring keyring = list.keyring(1);
        List<VerifierKey> current = keyring.currentKeys();
        if (current.stream().map(VerifierKey::origin).distinct().count()
                < keyring.ledgers().size()) {
            throw new UsageException(
                    option + ": a ledger of the key list has no current key. Ask the owner for a new list");
        }
        return current;
    }

    /**
     * Parses public keys. Each value contains keys, or names a file that does. A key list yields all its keys,
     * including retired ones.
     *
     * @param option the option's name, for error messages
     * @throws UsageException if a value is not a valid public key
     */
    public static List<VerifierKey> parse(String option, List<String> written) {
        KeyList list = list(option, written);
        if (list != null) {
            return list.keys().stream().map(KeyList.Key::key).toList();
        }
        List<VerifierKey> keys = new ArrayList<>();
        written.forEach(each -> keys.addAll(keysIn(option, text(each))));
        if (keys.isEmpty() && !written.isEmpty()) {
            throw new UsageException(option + ": there is no verifier key in it");
        }
        return Collections.unmodifiableList(keys);
    }

    private static List<VerifierKey> keysIn(String option, String text) {
        List<VerifierKey> keys = new ArrayList<>();
        for (String key : SavedText.keys(text)) {
            try {
                keys.add(VerifierKey.parse(key));
            } catch (MalformedException e) {
                throw new UsageException(option + ": " + e.getMessage());
            }
        }
        return keys;
    }

    /**
     * Returns a checkpoint verifier for the values of {@code --key}, which must all belong to one ledger.
     *
     * @throws UsageException if a key is invalid, the threshold does not fit, or the keys belong to several ledgers
     */
    public static CheckpointVerifier verifier(List<String> signers, int threshold) {
        Keyring keyring = keyring(signers, threshold);
        try {
            if (keyring.ledgers().size() == 1) {
                return keyring.of(keyring.ledgers().get(0));
            }
        } catch (ProofException e) {
            throw new AssertionError("the keyring has named this ledger", e);
        }
        throw new UsageException("--key: the verifier keys belong to different ledgers: " + keyring.ledgers());
    }

    /**
     * Returns the keyring for the values of {@code --key}: either one key list, or one signer's keys per value. Any
     * value may name a file instead.
     *
     * @throws UsageException if a key is invalid, or the threshold does not fit the number of signers
     */
    public static Keyring keyring(List<String> signers, int threshold) {
        return keyring(signers, threshold, note -> {});
    }

    /**
     * Returns the contents of the file that an option's value names, or the value itself if it is not such a file name.
     */
    private static String text(String option) {
        File file = new File(option);
        try {
            return file.isFile()
                            && file.length() <= FILE_LENGTH_MAX
                            && !KEY.matcher(option).find()
                    ? SavedText.decode(Files.readAllBytes(file.toPath()))
                    : option;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Returns one string of keys for each signer. Normally each value of {@code --key} is one signer. But one signer
     * cannot reach a threshold above 1, so with such a threshold a single value is split into signers, by paragraph or
     * else by line.
     */
    private static List<String> split(List<String> options, int threshold, Consumer<String> notes) {
        List<String> texts = options.stream().map(TrustedKeys::text).toList();
        if (threshold <= 1 || texts.size() != 1) {
            return texts;
        }
        List<String> paragraphs = parts(texts.get(0), PARAGRAPH);
        if (paragraphs.size() > 1) {
            return paragraphs;
        }
        List<String> lines = parts(texts.get(0), LINE);
        if (lines.size() > 1) {
            notes.accept("each line of --key counts as a signer. If a member has several keys, join them with commas");
        }
        return lines;
    }

    private static List<String> parts(String text, String separator) {
        return Pattern.compile(separator)
                .splitAsStream(text)
                .filter(part -> !SavedText.keys(part).isEmpty())
                .toList();
    }

    private static Keyring keyring(List<String> options, int threshold, Consumer<String> notes) {
        KeyList list = list("--key", options);
        try {
            return list == null ? new Keyring(plain(options, threshold, notes), threshold) : list.keyring(threshold);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--key, --threshold: " + e.getMessage());
        }
    }

    private static List<Signer> plain(List<String> options, int threshold, Consumer<String> notes) {
        List<Signer> parsed = new ArrayList<>();
        for (String keys : split(options, threshold, notes)) {
            List<VerifierKey> ofSigner = new ArrayList<>();
            for (String key : SavedText.keys(keys)) {
                try {
                    ofSigner.add(VerifierKey.parse(key));
                } catch (MalformedException e) {
                    throw new UsageException("--key '" + key + "': " + e.getMessage()
                            + (options.contains(keys) && !KEY.matcher(keys).find() && !new File(keys).exists()
                                    ? ", and no file has this name"
                                    : ""));
                }
            }
            parsed.add(new Signer(ofSigner));
        }
        return parsed;
    }

    /** Returns whether a text contains something that looks like a public key. */
    public static boolean occurIn(String text) {
        return KEY.matcher(text).find();
    }
}
