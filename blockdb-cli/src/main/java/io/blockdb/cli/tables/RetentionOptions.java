package io.blockdb.cli.tables;

import io.blockdb.service.TableDefinitions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how long the values of a table stay. */
final class RetentionOptions {
    @Option(
            names = "--keep",
            paramLabel = "PERIOD",
            description = "Refuse to erase younger values, such as 10y, 90d or 12h. The period can never shrink.")
    private @Nullable String keep;

    @Option(
            names = "--erase-after",
            paramLabel = "PERIOD",
            description = "Erase older values for good, also those that exist already; or off.")
    private @Nullable String eraseAfter;

    boolean given() {
        return keep != null || eraseAfter != null;
    }

    @Nullable
    Duration keep() {
        return TableDefinitions.period("--keep", keep);
    }

    @Nullable
    Duration eraseAfter() {
        return TableDefinitions.period("--erase-after", eraseAfter);
    }
}
