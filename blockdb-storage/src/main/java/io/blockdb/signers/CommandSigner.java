package io.blockdb.signers;

import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A signer that runs an external program, which holds a single Ed25519 key. With the last argument {@code public-key},
 * the program prints the public key. With {@code sign}, it reads a message from standard input and prints the
 * signature.
 *
 * <p>Error messages never include the program's output or its configured arguments, because those may contain a PIN.
 *
 * <p>Threading: thread-safe.
 */
final class CommandSigner implements KeyHolder {
    private static final int OUTPUT_BYTES_MAX = 4096;
    private static final int SIGNATURE_LENGTH = 64;

    /** The DER prefix of an Ed25519 SubjectPublicKeyInfo, which the raw public key follows (RFC 8410). */
    private static final byte[] PUBLIC_KEY_DER_PREFIX = HexFormat.of().parseHex("302a300506032b6570032100");

    private final List<String> commandLine;
    private final Duration timeout;

    private CommandSigner(List<String> commandLine, Duration timeout) {
        this.commandLine = commandLine;
        this.timeout = timeout;
    }

    /**
     * Creates a signer from a space-separated command line. Returns null unless the program's path is absolute, because
     * a relative one would depend on the working directory.
     */
    static @Nullable CommandSigner of(String line, Duration timeout) {
        List<String> commandLine = List.of(line.strip().split(" +", -1));
        try {
            return Path.of(commandLine.get(0)).isAbsolute() ? new CommandSigner(commandLine, timeout) : null;
        } catch (InvalidPathException e) {
            return null;
        }
    }

    @Override
    public List<byte[]> publicKeys() throws IOException {
        int length = PUBLIC_KEY_DER_PREFIX.length + VerifierKey.PUBLIC_KEY_LENGTH;
        byte[] printed = run("public-key", new byte[0]);
        byte[] der = decoded(printed, length);
        if (der == null
                || !Arrays.equals(
                        der, 0, PUBLIC_KEY_DER_PREFIX.length, PUBLIC_KEY_DER_PREFIX, 0, PUBLIC_KEY_DER_PREFIX.length)) {
            throw new IOException("'public-key' printed " + printed.length
                    + " bytes that are no Ed25519 public key; expected is one in PEM or DER");
        }
        return List.of(Arrays.copyOfRange(der, PUBLIC_KEY_DER_PREFIX.length, length));
    }

    @Override
    public byte[] sign(byte[] publicKey, byte[] message) throws IOException {
        byte[] printed = run("sign", message);
        byte[] signature = decoded(printed, SIGNATURE_LENGTH);
        if (signature == null) {
            throw new IOException("'sign' printed " + printed.length
                    + " bytes; expected are the 64 bytes of a signature, as they are or in base64");
        }
        return signature;
    }

    /**
     * Decodes program output that contains exactly {@code length} bytes in raw, base64 or PEM form. Returns null for
     * any other output.
     */
    private static byte @Nullable [] decoded(byte[] printed, int length) {
        if (printed.length == length) {
            return printed;
        }
        String text = new String(printed, StandardCharsets.ISO_8859_1);
        try {
            byte[] bytes = Base64.getDecoder().decode(text.replaceAll("-----(BEGIN|END) PUBLIC KEY-----|\\s", ""));
            return bytes.length == length ? bytes : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private byte[] run(String verb, byte[] input) throws IOException {
        List<String> command = new ArrayList<>(commandLine);
        command.add(verb);
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        // Pipe I/O has no timeout, so run it in a separate thread and wait for that with a timeout.
        CompletableFuture<byte[]> output = new CompletableFuture<>();
        Thread thread = new Thread(() -> exchange(process, verb, input, output), "blockdb-signer-command");
        thread.setDaemon(true);
        try {
            thread.start();
            return output.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS).join();
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(
                    cause instanceof TimeoutException
                            ? "'" + verb + "' did not end within " + timeout.toMillis() + " ms, and was killed"
                            : cause.getMessage(),
                    cause);
        } finally {
            if (process.isAlive()) {
                List<ProcessHandle> children = process.descendants().toList();
                process.toHandle().destroyForcibly();
                children.forEach(ProcessHandle::destroyForcibly);
            }
        }
    }

    private static void exchange(Process process, String verb, byte[] input, CompletableFuture<byte[]> output) {
        try (InputStream out = process.getInputStream()) {
            boolean inputWritten = write(process, input);
            byte[] printed = out.readNBytes(OUTPUT_BYTES_MAX + 1);
            if (printed.length > OUTPUT_BYTES_MAX) {
                throw new IOException("'" + verb + "' printed more than " + OUTPUT_BYTES_MAX + " bytes");
            }
            int code = process.waitFor();
            if (code != 0) {
                throw new IOException(
                        "'" + verb + "' ended with exit code " + code + "; run it by hand to see its message");
            }
            if (!inputWritten) {
                throw new IOException("'" + verb + "' did not read the text from its standard input");
            }
            output.complete(printed);
        } catch (IOException | InterruptedException e) {
            output.completeExceptionally(e);
        }
    }

    /**
     * Writes the input to the program, and closes its standard input. Returns false instead of throwing if the program
     * closed the pipe first, because its exit code then gives a better error.
     */
    private static boolean write(Process process, byte[] input) {
        try (OutputStream in = process.getOutputStream()) {
            in.write(input);
            return true;
        } catch (IOException e) {
            return input.length == 0;
        }
    }

    @Override
    public String toString() {
        return "command:" + commandLine.get(0);
    }
}
