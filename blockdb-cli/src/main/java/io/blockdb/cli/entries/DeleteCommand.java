package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.trust.VerifiedWrite;
import io.blockdb.db.Commit;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.text.Encoding;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code delete}: deletes a key of a versioned table, or all keys with a prefix. */
@Command(
        name = "delete",
        description = "Delete a key or key prefix from a versioned table, keeping its history.",
        footer = {
            "",
            "Keys in write-once tables, including the default table, cannot be deleted.",
            "",
            "On a terminal, --prefix shows the number of matching keys and prompts for confirmation; otherwise it",
            "requires --yes. Keys are deleted in batches of 1,000, so the operation is not atomic. If it is",
            "interrupted, run it again to delete the rest. Keys that are added concurrently are kept; keys that are",
            "modified concurrently are deleted.",
            "",
            "Examples:",
            "  blockdb-cli table create sessions --policy versioned",
            "  blockdb-cli delete session/7 --table sessions",
            "  blockdb-cli delete --prefix session/ --table sessions --yes"
        })
public final class DeleteCommand extends SentenceCommand {
    static final String DONE = "Successfully deleted key";

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "KEY",
            description = "The key: text, 1 to 64,000 bytes of UTF-8.")
    private @Nullable String key;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Delete all keys with this prefix.")
    private @Nullable String prefix;

    @Option(names = "--yes", description = "With --prefix: do not prompt for confirmation.")
    private boolean yes;

    @Option(
            names = "--if-sequence",
            paramLabel = "N",
            description = "Compare-and-swap: delete only if the latest entry of KEY has this sequence number, as shown"
                    + " by 'history'.")
    private @Nullable Long ifSequence;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY and --prefix: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Mixin
    private TableOption table;

    @Mixin
    private VerifiedWrite verified;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        Encoding keyEncoding = encoding == null ? Encoding.TEXT : encoding;
        String singleKey = key;
        String keyPrefix = prefix;
        if (singleKey != null && keyPrefix != null) {
            throw new UsageException("KEY and --prefix exclude each other");
        }
        if (keyPrefix != null && verified.asked()) {
            throw new UsageException("--verified needs KEY");
        }
        if (keyPrefix != null && ifSequence != null) {
            throw new UsageException("--if-sequence needs KEY");
        }
        if (keyPrefix != null) {
            byte[] prefixBytes = keyEncoding.decode("--prefix", keyPrefix);
            return new PrefixDeletion(session(), table.toWrite(), prefixBytes, verified.onBehalfOf())
                    .run(database(), yes, format);
        }
        if (singleKey == null || yes) {
            throw new UsageException(
                    singleKey == null
                            ? "KEY is missing; --prefix deletes all keys with a prefix"
                            : "--yes needs --prefix");
        }
        byte[] bytes = WriteLimits.key(keyEncoding.decode("KEY", singleKey));
        TableName name = table.toWrite();
        WriteBatch batch = new WriteBatch().delete(name, bytes);
        if (ifSequence != null) {
            batch.expect(name, bytes, ifSequence);
        }
        Commit commit = database().signing(db -> delete(db, name, batch));
        CommitPrinter.print(out(), format, DONE, name, bytes, commit);
        return ExitCode.DONE;
    }

    /**
     * Deletes a key. If the table does not exist, the error says so, instead of saying that the table is write-once.
     */
    private Commit delete(Database db, TableName table, WriteBatch batch) throws IOException {
        try {
            return verified.write(session(), db, batch);
        } catch (RefusedException e) {
            if (e.reason() == RefusedException.Reason.NOT_VERSIONED && isMissing(db, table, e)) {
                throw new RefusedException(
                        RefusedException.Reason.NO_SUCH_TABLE, List.of(), "there is no table '" + table + "'");
            }
            throw e;
        }
    }

    /**
     * Returns whether a table does not exist. Returns false if the tables cannot be listed, so that the original
     * rejection is reported.
     */
    private static boolean isMissing(Database db, TableName table, RefusedException rejection) {
        try {
            return db.tables().stream().noneMatch(info -> info.name().equals(table));
        } catch (IOException e) {
            rejection.addSuppressed(e);
            return false;
        }
    }
}
