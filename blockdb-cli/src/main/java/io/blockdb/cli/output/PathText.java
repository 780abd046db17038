package io.blockdb.cli.output;

import io.blockdb.io.UserPath;
import java.io.File;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Converts arguments to paths. Expands {@code ~}, because a shell does not expand it within quotes and after
 * {@code --option=}.
 */
public final class PathText implements ITypeConverter<Path> {
    @Override
    public Path convert(String text) {
        try {
            return of(text);
        } catch (InvalidPathException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }

    /**
     * Converts a string to a path. {@code ~} and {@code ~/…} refer to the user's home directory. Any other name that
     * begins with {@code ~} is a literal file name, because editors and office programs create such files.
     */
    public static Path of(String text) {
        return text.equals("~") || text.startsWith("~/") || text.startsWith("~" + File.separator)
                ? UserPath.of(text)
                : Path.of(text);
    }

    /**
     * Converts an argument to the path of a data directory. It expands {@code ~}, but rejects another user's home
     * directory, as in {@code ~ann/db}.
     */
    public static final class DirectoryConverter implements ITypeConverter<Path> {
        @Override
        public Path convert(String text) {
            try {
                return UserPath.of(text);
            } catch (InvalidPathException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }
}
