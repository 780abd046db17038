package io.blockdb.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.List;

/** A command that signs with OpenSSL. It stands in for one that uses a hardware module, and it can be switched off. */
public final class SignerScript {
    private static final String SCRIPT = """
            cd "$(dirname "$0")" || exit
            echo "$1" >> calls
            [ ! -e off ] || exit 3
            case $1 in
                public-key) exec '%1$s' pkey -inform DER -in key -pubout ;;
                sign) cat > text.$$ && exec '%1$s' pkeyutl -sign -keyform DER -inkey key -rawin -in text.$$ ;;
            esac
            """;

    private final Path directory;

    /** Writes the script and a new key into a new directory. */
    public SignerScript(Path directory) throws IOException, InterruptedException, GeneralSecurityException {
        this.directory = Files.createDirectories(directory).toAbsolutePath();
        Files.writeString(directory.resolve("sign"), SCRIPT.formatted(Program.OPENSSL.require()));
        Files.writeString(directory.resolve("calls"), "");
        Files.write(
                directory.resolve("key"),
                KeyPairGenerator.getInstance("Ed25519")
                        .generateKeyPair()
                        .getPrivate()
                        .getEncoded());
    }

    /** Its address as a signer. */
    public String address() {
        return "command:/bin/sh " + directory.resolve("sign");
    }

    /** Lets every call fail until {@link #switchOn}. */
    public void switchOff() throws IOException {
        Files.writeString(directory.resolve("off"), "");
    }

    /** Ends {@link #switchOff}. */
    public void switchOn() throws IOException {
        Files.delete(directory.resolve("off"));
    }

    /** The last argument of each call so far. */
    public List<String> calls() throws IOException {
        return Files.readAllLines(directory.resolve("calls"));
    }
}
