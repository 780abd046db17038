package io.blockdb.cli.prove;

import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.Receipt;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Validates and writes the output file of {@code --receipt}. An existing file is replaced, so that a command can be
 * repeated.
 */
public final class ReceiptFile {
    private ReceiptFile() {}

    /**
     * Validates the path of {@code --receipt} before the command changes anything. Does nothing if the path is null.
     *
     * @throws UsageException if the path is {@code -}, empty or a directory, or its parent directory does not exist
     */
    public static void check(@Nullable Path file) {
        if (file != null && file.toString().equals("-")) {
            throw new UsageException("--receipt: name a file; 'receipt' prints one to standard output");
        }
        check("--receipt", file);
    }

    /**
     * Validates the path of the named option's output file. Does nothing if the path is null.
     *
     * @throws UsageException if the path is {@code -}, empty or a directory, or its parent directory does not exist
     */
    public static void check(String option, @Nullable Path file) {
        if (file == null) {
            return;
        }
        Path directory = file.toAbsolutePath().getParent();
        if (file.toString().isEmpty() || file.toString().equals("-") || Files.isDirectory(file)) {
            throw new UsageException(option + ": '" + file + "' is not the name of a file");
        }
        if (directory == null || !Files.isDirectory(directory)) {
            throw new UsageException(option + ": there is no directory " + directory);
        }
    }

    /** Writes a receipt atomically: the file appears under its name only when it is complete and on disk. */
    public static void write(Path file, Receipt receipt) throws IOException {
        AtomicOutputFile.write(file, (receipt.toJson() + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
