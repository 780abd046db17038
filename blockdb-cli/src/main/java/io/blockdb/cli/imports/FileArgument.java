package io.blockdb.cli.imports;

import io.blockdb.cli.options.CliSession;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.text.UsageException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Opens the FILE argument of a command, where {@code -} means standard input. */
final class FileArgument {
    private FileArgument() {}

    static LineSource open(String file, CliSession session) throws IOException {
        if (file.equals("-")) {
            if (session.shared() != null) {
                throw new UsageException("a session reads its commands from standard input; name a file instead");
            }
            return new LineSource("standard input", session.streams().in(), false, 0);
        }
        Path path = Path.of(file);
        if (Files.isDirectory(path)) {
            throw new UsageException(file + " is a directory");
        }
        InputStream in = new FileInputStream(file);
        try {
            return new LineSource(file, in, Files.isRegularFile(path), Files.size(path));
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }
}
