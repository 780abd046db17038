package io.blockdb.cli.prove;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.proof.Receipt;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryKey;
import io.blockdb.text.Encoding;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code receipt} command, which prints the receipt (inclusion proof) of an entry. */
@Command(
        name = "receipt",
        description = "Print a receipt (inclusion proof) for a key's entry.",
        footer = {
            "",
            "The receipt covers the key's latest entry, which may be a delete, or the entry selected by --sequence or",
            "--at. If no signed checkpoint covers the entry, a new checkpoint is signed; otherwise the directory is",
            "only read. Verify the receipt with 'check' and the public keys printed by 'key'.",
            "",
            "--sequence without KEY does not use the index. In a sharded database, it requires --ledger.",
            "",
            "Examples:",
            "  blockdb-cli receipt greeting > greeting.receipt",
            "  blockdb-cli receipt ada --table users --sequence 4711",
            "  blockdb-cli receipt --sequence 4711"
        })
public final class ReceiptCommand extends BaseCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "KEY",
            description = "The key: text, 1 to 64,000 bytes of UTF-8. Required unless you specify --sequence.")
    private @Nullable String written;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Mixin
    private TableOption table;

    @Option(names = "--sequence", paramLabel = "N", description = "Select the entry with this sequence number.")
    private @Nullable Long sequence;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Converter.class,
            description = "Select the latest entry as of this block height or time.")
    private @Nullable AtOption at;

    @Mixin
    private LedgerOption ledger;

    @Mixin
    private AnchoredCheckpointOptions endorsed;

    @Override
    public Integer call() throws IOException {
        if (sequence != null && at != null) {
            throw new UsageException("--sequence and --at both select an entry: specify only one of them");
        }
        String text = written;
        if (text == null && (sequence == null || encoding != null)) {
            throw new UsageException("receipt needs a KEY, or --sequence alone");
        }
        byte[] key = text == null
                ? null
                : WriteLimits.key((encoding == null ? Encoding.TEXT : encoding).decode("KEY", text));
        TableName name = table.toRead();
        DatabaseProvider source = key == null ? ledger.one(database()) : ledger.ofKey(database(), name, key);
        SigningSource.Finder finder = db -> key == null ? EntryKey.of(validSequence(db)) : find(db, name, key);
        // A single shard cannot resolve a cross-shard snapshot, so in that case look up the entry in the whole
        // database.
        boolean acrossShards = at != null && at.cut() != null;
        if (acrossShards && key != null) {
            Optional<EntryKey> found = database().reading(db -> Optional.ofNullable(find(db, name, key)));
            finder = db -> found.orElse(null);
        }
        Receipt receipt = endorsed.wanted().any()
                ? endorsed.receipt(source, finder)
                : new SigningSource(source, messages()).receipt(finder);
        if (receipt == null) {
            if (at != null && key != null) {
                messages()
                        .notes((acrossShards ? database() : source)
                                .reading(db -> db.notes()
                                        .ofChanges(
                                                name,
                                                null,
                                                AtOption.asOf(at).point().only(name, key))));
            }
            return ErrorReport.NOT_FOUND.report(messages());
        }
        out().line(receipt.toJson());
        return ExitCode.DONE;
    }

    private long validSequence(Database db) throws IOException {
        long wanted = sequence == null ? -1 : sequence;
        long entries = db.now().entries();
        if (wanted >= entries) {
            db.requireWhole();
        }
        if (wanted < 0 || wanted >= entries) {
            throw new UsageException(
                    "--sequence " + wanted + ": there is no such entry, the newest has sequence " + (entries - 1));
        }
        return wanted;
    }

    /**
     * Returns the key's entry that {@code --sequence} or {@code --at} selects, by default the latest, or null if there
     * is none.
     */
    private @Nullable EntryKey find(Database db, TableName name, byte[] key) throws IOException {
        long wanted = sequence == null ? -1 : validSequence(db);
        List<Entry> revisions = Database.history(AtOption.of(db, at), name, key);
        for (Entry found : revisions) {
            long number = found.revision().sequence();
            if (sequence == null || number == wanted) {
                return new EntryKey(number, name, key);
            }
        }
        if (revisions.isEmpty()) {
            UnknownTable.note(db, name, messages());
        } else {
            messages().note("entry " + wanted + " does not belong to this key; 'history' lists the entries of the key");
        }
        return null;
    }
}
