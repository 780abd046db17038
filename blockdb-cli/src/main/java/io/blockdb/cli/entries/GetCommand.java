package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.SingleShardGuard;
import io.blockdb.cli.check.DigestOption;
import io.blockdb.cli.check.StateRows;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.SinceExpiredOption;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.prove.ReceiptFile;
import io.blockdb.cli.prove.SigningSource;
import io.blockdb.cli.trust.ProvedOptions;
import io.blockdb.cli.trust.ProvedRead;
import io.blockdb.client.FileDigest;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Revision;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.ProvedEntry;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.StateQuestion;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.EntryKey;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.service.ReadNotes;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code get}: prints the value of one key. */
@Command(
        name = "get",
        description = "Print the value of a key.",
        footer = {
            "",
            "Examples:",
            "  blockdb-cli get greeting",
            "  blockdb-cli get -- -5                     a key that begins with -",
            "  blockdb-cli get photo --raw > photo.jpg",
            "  blockdb-cli get YmluYXJ5 --base64",
            "  blockdb-cli get greeting --at 12          as of block 12",
            "  blockdb-cli get greeting --at 2026-06-30T23:59:59Z",
            "  blockdb-cli get 17 --at source:2026-06-30  by commit time in the PostgreSQL source",
            "  blockdb-cli get greeting --output json    with its position in the ledger, and its author",
            "  blockdb-cli get greeting --receipt FILE   with a receipt that proves it to others",
            "  blockdb-cli get greeting --verified       only if it is in the signed history",
            "  blockdb-cli get greeting --proved         also proves that it is the latest value, or absent",
            "  blockdb-cli get --digest-of film.mp4      exit code 1 unless the ledger records this file",
            "",
            "--verified stores the latest signed checkpoint of each ledger in ~/.local/state/blockdb. If the ledger",
            "is inconsistent with the stored checkpoint, the command fails with exit code 3. --verified cannot prove",
            "that a value is the latest or that a key is absent; that requires --proved and a proved table."
        })
public final class GetCommand extends BaseCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.bytes("key", ""),
            Column.bytes("value", ""),
            Column.text("table", ""),
            Column.number("sequence_number", ""),
            Column.number("height", ""),
            Column.text("block_hash", ""),
            Column.time("timestamp", ""),
            Column.time("expires_at", ""));

    private static final List<OutputFormat> FORMATS = List.of(OutputFormat.TABLE, OutputFormat.RAW, OutputFormat.JSON);

    @Mixin
    private KeyOrDigest key;

    @Option(
            names = "--base64",
            description = "Print the value in base64. KEY is looked up as text first, then as base64 if it is valid"
                    + " base64.")
    private boolean base64;

    @Mixin
    private TableOption table;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Converter.class,
            description = "Read as of this block height, timestamp or date. A date such as 2026-06-30 means the end of"
                    + " that day.")
    private @Nullable AtOption at;

    @Mixin
    private SinceExpiredOption sinceExpired;

    @Option(names = "--raw", description = "Print only the bytes of the value, without a newline, like --output raw.")
    private boolean raw;

    @Option(
            names = "--receipt",
            paramLabel = "FILE",
            description = "Write the receipt of the entry to this file. Signs a checkpoint if none covers the entry.")
    private @Nullable Path receiptFile;

    @Mixin
    private ProvedOptions proved;

    @Override
    protected List<OutputFormat> formats() {
        return FORMATS;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = raw && !formatGiven() ? OutputFormat.RAW : format();
        if (raw && format != OutputFormat.RAW) {
            throw new UsageException("--raw and --output " + format + " contradict each other");
        }
        ReceiptFile.check(receiptFile);
        TableName name = table.toRead();
        FileDigest digest = key.digest(base64);
        byte[] exact = key.bytes();
        if (proved.asked()) {
            return checked(name, exact, digest, format);
        }
        Optional<Entry> found = database()
                .reading(db ->
                        find(db, name, exact, format == OutputFormat.JSON ? EntryDetail.AUTHOR : EntryDetail.VALUE));
        if (found.isEmpty()) {
            return ErrorReport.NOT_FOUND.report(messages());
        }
        Revision revision = found.get().revision();
        byte[] bytes = revision.value();
        if (bytes == null) {
            throw new ErasedException(revision.erasureSequence());
        }
        if (differs(digest, bytes)) {
            return ExitCode.NO;
        }
        if (receiptFile != null) {
            Receipt receipt = new SigningSource(database(), messages())
                    .receipt(db -> new EntryKey(revision.sequence(), revision.table(), revision.key()));
            if (receipt != null) {
                ReceiptFile.write(receiptFile, receipt);
            }
        }
        print(found.get(), bytes, format);
        return ExitCode.DONE;
    }

    /**
     * Compares a stored value with the digest of the {@code --digest-of} file, prints the outcome, and returns true on
     * a mismatch. Returns false if no file was given.
     */
    private boolean differs(@Nullable FileDigest digest, byte[] value) {
        if (digest == null) {
            return false;
        }
        if (digest.matches(value)) {
            messages().note(DigestOption.sentence(digest, true));
            return false;
        }
        messages().error(DigestOption.sentence(digest, false));
        return true;
    }

    private int checked(TableName name, byte[] exact, @Nullable FileDigest digest, OutputFormat format)
            throws IOException {
        if (proved.isProved() && receiptFile != null) {
            throw new UsageException("--proved cannot be combined with --receipt: use --proof to save the proof");
        }
        List<ProvedRevision> found = new ArrayList<>();
        ProvedRead read = proved.read(session(), database(), StateQuestion.key(name, exact), sinceExpired.with(at));
        read.run(found::add);
        byte[] decoded = found.isEmpty() && !proved.isProved() && base64 && !key.exact() ? key.canonicalBase64() : null;
        if (decoded != null) {
            read = proved.read(session(), database(), StateQuestion.key(name, decoded), sinceExpired.with(at));
            read.run(found::add);
        }
        byte[] value = found.isEmpty() ? null : found.get(0).value();
        if (value != null && differs(digest, value)) {
            return ExitCode.NO;
        }
        ProvedReceipt receipt = read.receipt();
        if (value != null && receipt != null) {
            if (receiptFile != null) {
                ReceiptFile.write(receiptFile, receipt.receipt());
            }
            print(entry(receipt, format), value, format);
        } else if (value != null && format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), StateRows.COLUMNS, base64)) {
                rows.add(read.rows().cells(found.get(0)));
            }
        } else if (value != null) {
            print(value, format);
        } else if (found.isEmpty() && !proved.isProved()) {
            ErrorReport.NOT_FOUND.report(messages());
        }
        read.printSummary();
        if (at != null) {
            byte[] bytes = found.isEmpty() || decoded == null ? exact : decoded;
            ReadNotes notes =
                    database().reading(db -> db.notes().ofKey(name, sinceExpired.point(at), bytes, !found.isEmpty()));
            messages().notes(SinceExpiredOption.forCheckedRead(notes, at));
        }
        return value == null ? ExitCode.NO : ExitCode.DONE;
    }

    /**
     * Converts a verified receipt to an entry for printing. Receipts contain only the author's id, so for JSON output
     * the author's name is looked up separately, without proof.
     */
    private Entry entry(ProvedReceipt receipt, OutputFormat format) throws IOException {
        ProvedEntry entry = receipt.entry();
        Entry.Author named = format != OutputFormat.JSON || entry.author().isEmpty()
                ? null
                : database()
                        .reading(db -> Optional.ofNullable(get(db, entry.table(), entry.key(), EntryDetail.AUTHOR)))
                        .map(Entry::author)
                        .filter(author -> author.id().equals(entry.author()) && author.name() != null)
                        .orElse(null);
        if (named != null) {
            messages().note("author_name is asserted by the server without proof; only the author's id is proved");
        }
        return new Entry(
                new Revision(
                        entry.table(),
                        entry.key(),
                        entry.sequence(),
                        Revision.State.PRESENT,
                        entry.value(),
                        entry.expiresAt(),
                        -1),
                entry.checkpoint().origin().ledgerId().toString(),
                new BlockRef(
                        entry.height(), MerkleTree.leafHash(receipt.receipt().header()), entry.timestamp()),
                named != null ? named : new Entry.Author(entry.author(), null));
    }

    private Optional<Entry> find(Database db, TableName name, byte[] exact, EntryDetail detail) throws IOException {
        SingleShardGuard.note(db, name, messages());
        Entry found = get(db, name, exact, detail);
        if (found == null && base64 && !key.exact()) {
            byte[] decoded = key.canonicalBase64();
            found = decoded == null ? null : get(db, name, decoded, detail);
        }
        if (found == null) {
            UnknownTable.note(db, name, messages());
        }
        if (at != null) {
            byte[] bytes = found == null ? exact : found.revision().key();
            messages().notes(db.notes().ofKey(name, sinceExpired.point(at), bytes, found != null));
        }
        return Optional.ofNullable(found);
    }

    private @Nullable Entry get(Database db, TableName name, byte[] bytes, EntryDetail detail) throws IOException {
        try {
            return AtOption.of(db, sinceExpired.with(at)).get(name, bytes, detail);
        } catch (NoSuchMomentException e) {
            throw db.spansShards() ? new UsageException("in the shard of this key, " + e.getMessage()) : e;
        }
    }

    private void print(Entry found, byte[] value, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            Revision revision = found.revision();
            BlockRef block = found.place();
            @Nullable
            Object[] cells = {
                revision.key(),
                value,
                revision.table().toString(),
                revision.sequence() < 0 ? null : revision.sequence(),
                block == null ? null : block.height(),
                block == null ? null : block.blockHash().toString(),
                block == null ? null : block.timestamp(),
                revision.expiresAt() == 0 ? null : revision.expiresAt()
            };
            boolean named = AuthorColumns.isNamed(found);
            try (Rows rows = Rows.object(out(), named ? AuthorColumns.after(COLUMNS) : COLUMNS, base64)) {
                rows.add(named ? AuthorColumns.after(cells, found) : cells);
            }
            return;
        }
        print(value, format);
    }

    private void print(byte[] value, OutputFormat format) throws IOException {
        out().write(base64 ? Base64.getEncoder().encode(value) : value);
        if (format == OutputFormat.TABLE) {
            out().write('\n');
        }
    }
}
