package io.blockdb.cli.entries;

import io.blockdb.cli.check.DigestOption;
import io.blockdb.client.FileDigest;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The mixin for an argument KEY that may be omitted with {@code --digest-of}. The key is then the file's SHA-256
 * digest.
 */
final class KeyOrDigest extends EncodedKey {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "KEY",
            description = "The key: text, 1 to 64,000 bytes of UTF-8. With --digest-of the default is the digest.")
    private @Nullable String written;

    @Mixin
    private DigestOption file;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    /**
     * Hashes the file of {@code --digest-of}, and returns its digest, or null without that option. Call this before
     * reading the key, because the digest is the default for KEY.
     */
    @Nullable
    FileDigest digest(boolean base64) throws IOException {
        if (file.given() && (base64 || (written == null && exact()))) {
            throw new UsageException("--digest-of takes no --base64, and --key-encoding only with a KEY");
        }
        FileDigest digest = file.read();
        written = written == null && digest != null ? digest.sha256() : written;
        return digest;
    }

    @Override
    String written() {
        if (written == null) {
            throw new MissingParameterException(
                    command.commandLine(),
                    List.of(command.positionalParameters().get(0)),
                    "Missing required parameter: 'KEY'");
        }
        return written;
    }
}
