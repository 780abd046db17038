package io.blockdb.cli.check;

import io.blockdb.proof.SavedText;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The kinds of files that {@code check} reads. Each has a description, a pattern for the start of the file, and the
 * options that apply to it.
 */
public enum ProofKind {
    EVIDENCE(
            "an evidence file",
            "<",
            "--require",
            "--checkpoint",
            "--consistency",
            "--witnesses",
            "--stamp-ca",
            "--table",
            "--get",
            "--prefix",
            "--key-encoding",
            "--from",
            "--to",
            "--at",
            "--question",
            "--where",
            "--kind",
            "--author",
            "--changed-field",
            "--reference",
            "--key-contains",
            "--order",
            "--since-expired"),
    EXPORT("an export", "\\x1f|\\{\"format\":\"blockdb-proof-export\""),
    STATE(
            "a state proof",
            "\\{\"state\":",
            "--table",
            "--get",
            "--history",
            "--prefix",
            "--from",
            "--to",
            "--key-encoding",
            "--at",
            "--at-least"),
    BUNDLE("the bundle of a transaction", "\\{\"bundle\":", "--witnesses", "--stamp-ca"),
    CONSISTENCY("a consistency proof", "\\{.*\"(old|new)_size\":", "--checkpoint"),
    RECEIPT("a receipt", "\\{", "--value", "--digest-of", "--checkpoint", "--consistency", "--witnesses", "--stamp-ca"),
    CHECKPOINT("a checkpoint", "[!-~]+/[0-9a-f]{32}[0-9]", "--witnesses", "--stamp-ca");

    private static final int START_LENGTH = 64 << 10;

    private final String description;
    private final Pattern start;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<String> options;

    ProofKind(String description, String start, String... options) {
        this.description = description;
        this.start = Pattern.compile(start);
        this.options = List.of(options);
    }

    /**
     * Detects the kind of a proof file: returns the first kind whose pattern matches the start of the input, ignoring
     * white space and e-mail quote marks. Gzip input is taken for an export. A strict parser follows, so a wrong guess
     * cannot make a proof valid.
     */
    static ProofKind of(ProofInput input) throws IOException {
        String text = start(input);
        for (ProofKind kind : values()) {
            if (kind.start.matcher(text).lookingAt()) {
                return kind;
            }
        }
        String problem = text.isEmpty()
                ? "it is empty"
                : "it does not begin as a receipt, a bundle, an evidence file, a state proof, a"
                        + " checkpoint, a consistency proof or an export does";
        throw ProofFile.unreadable(input.name(), "a proof", new IOException(problem));
    }

    /** Returns whether the start of the input matches this kind's pattern, without consuming the input. */
    public boolean matches(ProofInput input) throws IOException {
        return start.matcher(start(input)).lookingAt();
    }

    private static String start(ProofInput input) throws IOException {
        return SavedText.decode(ProofInput.peek(input.stream(), START_LENGTH)).replaceAll("[\\s\\h>\uFEFF]", "");
    }

    /** Returns whether an option must be rejected for this kind, because it applies only to other kinds. */
    boolean refuses(String option) {
        return !options.contains(option) && Arrays.stream(values()).anyMatch(kind -> kind.options.contains(option));
    }

    @Override
    public String toString() {
        return description;
    }
}
