package io.blockdb.cli.options;

import io.blockdb.base.Author;
import io.blockdb.text.UsageException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options {@code --on-behalf-of} and {@code --reference}, which record the end user for whom a command writes. */
public final class EndUserOption {
    @Option(
            names = "--on-behalf-of",
            paramLabel = "USER",
            description = "Record this end user in addition to the principal. The user cannot be erased, so prefer an"
                    + " id to a name.")
    private @Nullable String endUser;

    @Option(
            names = "--reference",
            paramLabel = "TEXT",
            description = "With --on-behalf-of: also record a reference, such as a ticket number.")
    private @Nullable String reference;

    /** Returns the end user and the reference as an author, or {@link Author#NONE} if neither option is given. */
    public Author author() {
        try {
            return Author.requested(endUser, reference);
        } catch (IllegalArgumentException e) {
            throw new UsageException(
                    (reference == null ? "--on-behalf-of: " : "--on-behalf-of, --reference: ") + e.getMessage());
        }
    }
}
