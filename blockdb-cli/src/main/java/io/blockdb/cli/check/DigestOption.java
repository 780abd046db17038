package io.blockdb.cli.check;

import io.blockdb.client.FileDigest;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import java.io.BufferedInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --digest-of} option, which names a file whose SHA-256 digest and size are written as a value, or compared
 * with one.
 */
public final class DigestOption {
    @Option(
            names = "--digest-of",
            paramLabel = "FILE",
            description = "Use the SHA-256 digest and size of this file as the value. The file can be of any size.")
    private @Nullable Path file;

    public boolean given() {
        return file != null;
    }

    /** Reads the file and returns its digest, or null if the option is absent. */
    public @Nullable FileDigest read() throws IOException {
        if (file == null) {
            return null;
        }
        try (InputStream in = new BufferedInputStream(new FileInputStream(file.toString()))) {
            return FileDigest.of(in, String.valueOf(file.getFileName()));
        }
    }

    /** Returns a sentence for the user that states whether an entry's value matches a file's digest. */
    public static String sentence(FileDigest digest, boolean matches) {
        return "the entry " + (matches ? "records " : "does not record ") + Text.printable(digest.name())
                + ", which has " + CountFormat.format(digest.size(), "byte") + " and the SHA-256 " + digest.sha256();
    }
}
