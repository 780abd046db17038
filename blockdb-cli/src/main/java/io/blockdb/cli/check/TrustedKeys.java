package io.blockdb.cli.check;

import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.text.UsageException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/** The options that say whose signatures count. */
public final class TrustedKeys {
    /** Between two keys of one signer: a comma, or the end of the line, as {@code key} prints them. */
    public static final String SEPARATOR = "\\s*[,\\s]\\s*";

    /** A text that has a key is never the name of a file, so that no file can stand in for the key. */
    private static final Pattern KEY = Pattern.compile("\\+[0-9a-f]{8}\\+");

    private static final int FILE_LENGTH_MAX = 1 << 20;

    @Option(
            names = "--key",
            required = true,
            paramLabel = "VKEY[,VKEY...]",
            description = "Verifier key of a signer, as 'key' prints it, with its retired keys after commas or on"
                    + " separate lines; or a file with them. Give it once for each signer.")
    private List<String> signers = List.of();

    @Option(
            names = "--threshold",
            paramLabel = "K",
            description = "How many of the signers must have signed; default: 1. If it is higher, a single --key lists"
                    + " all signers: one in each line, or in each paragraph if it has empty lines.")
    private int threshold = 1;

    /**
     * Returns the verifier for the signers of the options.
     *
     * @throws UsageException if a key is invalid, or the threshold does not fit the number of signers
     */
    CheckpointVerifier verifier(ErrorOutput messages) {
        return trusting(signers, threshold, messages::note, CheckpointVerifier::new);
    }

    /** Like {@link #verifier(ErrorOutput)}, for keys of any number of ledgers. */
    public Keyring keyring(ErrorOutput messages) {
        return trusting(signers, threshold, messages::note, Keyring::new);
    }

    /** The signers of the options, and how many of them must have signed. */
    record Signers(List<Signer> all, int threshold) {
        Signers {
            Keyring unused = new Keyring(all, threshold);
        }
    }

    /** Like {@link #keyring}, for a check that also needs each key by itself. */
    Signers signers(ErrorOutput messages) {
        return trusting(signers, threshold, messages::note, Signers::new);
    }

    /**
     * Parses verifier keys. Each element is some keys, or the name of a file with them.
     *
     * @param option the option that they were given with
     * @throws UsageException if one is not a verifier key
     */
    public static List<VerifierKey> parse(String option, List<String> written) {
        List<VerifierKey> keys = new ArrayList<>();
        for (String each : written) {
            for (String key : SavedText.keys(text(each))) {
                try {
                    keys.add(VerifierKey.parse(key));
                } catch (MalformedException e) {
                    throw new UsageException(option + ": " + e.getMessage());
                }
            }
        }
        if (keys.isEmpty() && !written.isEmpty()) {
            throw new UsageException(option + ": there is no verifier key in it");
        }
        return keys;
    }

    /**
     * Returns the verifier for some signers: one in each element, with its keys separated by commas.
     *
     * @throws UsageException if a key is invalid, or the threshold does not fit the number of signers
     */
    public static CheckpointVerifier verifier(List<String> signers, int threshold) {
        return trusting(signers, threshold, note -> {}, CheckpointVerifier::new);
    }

    /** The keys of an option: its own text, or that of the file which it names. */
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

    /** The text of each signer. One signer cannot reach a threshold above 1, so then a single text must list several. */
    private static List<String> split(List<String> options, int threshold, Consumer<String> notes) {
        List<String> texts = options.stream().map(TrustedKeys::text).toList();
        if (threshold <= 1 || texts.size() != 1) {
            return texts;
        }
        List<String> paragraphs = parts(texts.get(0), "\\n[>\\h\\r]*\\n");
        if (paragraphs.size() > 1) {
            return paragraphs;
        }
        List<String> lines = parts(texts.get(0), "\\n");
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

    private static <T> T trusting(
            List<String> options,
            int threshold,
            Consumer<String> notes,
            BiFunction<List<Signer>, Integer, T> verifier) {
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
        try {
            return verifier.apply(parsed, threshold);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--key, --threshold: " + e.getMessage());
        }
    }
}
