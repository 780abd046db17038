package io.blockdb.cli.prove;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Wanted;
import io.blockdb.service.EntryKey;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The {@code --witnessed} and {@code --stamped} options, which select an existing checkpoint that anchors have
 * confirmed, instead of signing a new one.
 */
public final class AnchoredCheckpointOptions {
    @Option(names = "--witnessed", description = "Use the newest checkpoint that witnesses have cosigned.")
    private boolean witnessed;

    @Option(names = "--stamped", description = "Use the newest checkpoint that has a time stamp.")
    private boolean stamped;

    /** Returns whether the options require cosignatures, a time stamp, both or neither. */
    public Wanted wanted() {
        return new Wanted(witnessed, stamped);
    }

    /**
     * Returns an entry's receipt under the anchored checkpoint that the options select, or null if the entry does not
     * exist.
     */
    @Nullable
    Receipt receipt(DatabaseProvider source, SigningSource.Finder finder) throws IOException {
        EntryKey entry =
                source.reading(db -> Optional.ofNullable(finder.entry(db))).orElse(null);
        return entry == null
                ? null
                : source.reading(db -> db instanceof RemoteDatabase server
                        ? server.wanting(wanted()).receipt(entry)
                        : embedded(db).endorsedReceipt(Objects.requireNonNull(source.directory()), entry, wanted()));
    }

    Checkpoint checkpoint(DatabaseProvider source) throws IOException {
        return source.reading(db -> db instanceof RemoteDatabase server
                ? server.endorsed(wanted())
                : embedded(db).endorsed(Objects.requireNonNull(source.directory()), 0, wanted()));
    }

    private static EmbeddedDatabase embedded(Database db) {
        if (db instanceof EmbeddedDatabase embedded) {
            return embedded;
        }
        throw new UsageException("--witnessed and --stamped do not work in a transaction: commit or roll back first");
    }
}
