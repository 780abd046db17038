package io.blockdb.cli.entries;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.prove.ReceiptFile;
import io.blockdb.cli.trust.VerifiedWrite;
import io.blockdb.client.FileDigest;
import io.blockdb.db.Commit;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.WriteBatch;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.proof.Receipt;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.EntryKey;
import io.blockdb.text.Text;
import io.blockdb.text.TimeToLive;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code put}: stores one key. */
@Command(
        name = "put",
        description = "Store a value under a key.",
        footer = {
            "",
            "In a write-once table, such as the default table, a key keeps its first value. Repeating a put",
            "succeeds without effect; a different value is rejected. For updates, create a versioned table with",
            "'table create'. Writing to an unknown table creates it as write-once and not erasable.",
            "",
            "Quote keys and values that contain spaces, and put -- before any that begin with -. The value \"\"",
            "is empty. The value - is read from standard input, even after --.",
            "",
            "Examples:",
            "  blockdb-cli put greeting \"hello world\"",
            "  blockdb-cli put temperature -- -5",
            "  blockdb-cli put \"first name\" \"\"",
            "  blockdb-cli put photo --file photo.jpg",
            "  date | blockdb-cli put started -",
            "  blockdb-cli put YmluYXJ5 ZGF0YQ== --base64",
            "  blockdb-cli put 00ff 68656c6c6f --key-encoding hex --value-encoding hex",
            "  blockdb-cli put session/7 open --table sessions --ttl 30m",
            "  blockdb-cli put limit 200 --table accounts --if-sequence 17",
            "  blockdb-cli put contract --file contract.pdf --receipt contract.receipt",
            "  blockdb-cli put --digest-of film.mp4      records only its SHA-256, size and name"
        })
public final class PutCommand extends SentenceCommand {
    public static final String DONE = "Successfully stored key-value pair";

    private static final String UPDATES =
            "This table is write-once. For updates, create a versioned table: 'table create NAME --policy versioned'";

    @Mixin
    private KeyOrDigest key;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "VALUE",
            description = "The value, at most 4 MB; - reads it from standard input.")
    private @Nullable String written;

    @Mixin
    private ValueArgument value;

    @Option(
            names = "--base64",
            description = "VALUE is base64. KEY is too, if it is valid base64; otherwise it is taken as text, with a"
                    + " note.")
    private boolean base64;

    @Mixin
    private TableOption table;

    @Mixin
    private VerifiedWrite verified;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "Time to live: seconds, or 10m, 2h, 7d. Only in versioned tables.")
    private @Nullable String timeToLive;

    @Option(
            names = "--if-sequence",
            paramLabel = "N",
            description =
                    "Compare-and-swap: store only if the newest entry of KEY has this sequence number (see 'history').")
    private @Nullable Long ifSequence;

    @Option(names = "--if-absent", description = "Store only if KEY is absent.")
    private boolean ifAbsent;

    @Option(
            names = "--receipt",
            paramLabel = "FILE",
            description = "Write the entry's receipt (inclusion proof) to this file.")
    private @Nullable Path receiptFile;

    /**
     * The outcome of a successful put.
     *
     * @param receipt the entry's receipt; null if none was requested, or it could not be obtained
     * @param unproved the error that prevented obtaining the receipt, or null
     */
    private record PutResult(
            Commit commit,
            @Nullable Receipt receipt,
            @Nullable IOException unproved) {}

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName name = table.toWrite();
        FileDigest digest = key.digest(base64);
        if (digest != null && (written != null || value.given())) {
            throw new UsageException(
                    "--digest-of computes the value, so it cannot be used with VALUE, --file or --value-encoding");
        }
        byte[] keyBytes = key();
        byte[] valueBytes = digest == null
                ? value.bytes(session(), written, base64)
                : digest.json().getBytes(StandardCharsets.UTF_8);
        long seconds = timeToLive == null ? 0 : TimeToLive.parse(timeToLive);
        if (ifSequence != null && ifAbsent) {
            throw new UsageException("--if-sequence and --if-absent are mutually exclusive");
        }
        ReceiptFile.check(receiptFile);
        if (verified.asked() && receiptFile != null) {
            throw new UsageException(
                    "--verified cannot be used with --receipt: save a verified receipt with 'get --verified --receipt'");
        }
        PutResult stored;
        try {
            stored = database().writing(db -> {
                long expiresAt = seconds == 0 ? 0 : db.expiryAfter(Duration.ofSeconds(seconds));
                try {
                    return store(db, batch(name, keyBytes, valueBytes, expiresAt), name, keyBytes);
                } catch (DuplicateKeyException e) {
                    // The key may already record the same file content under another file name. In that case repeat the
                    // put with the stored value, which returns the original commit.
                    Entry first = digest == null ? null : db.now().get(name, keyBytes, EntryDetail.VALUE);
                    byte[] recorded = first == null ? null : first.revision().value();
                    if (digest == null || recorded == null || !digest.matches(recorded)) {
                        throw e;
                    }
                    return store(db, batch(name, keyBytes, recorded, expiresAt), name, keyBytes);
                }
            });
        } catch (DuplicateKeyException e) {
            messages().error(OperationLine.alreadyExists(key.written()));
            messages().line(UPDATES);
            return ExitCode.NO;
        }
        String sentence = digest == null
                ? DONE
                : (stored.commit().existing()
                                ? "Entry " + stored.commit().sequence() + " has already recorded"
                                : "Recorded")
                        + " the digest of " + Text.printable(digest.name()) + " under the key " + Text.shown(keyBytes);
        CommitPrinter.print(out(), format, sentence, name, keyBytes, stored.commit());
        if (stored.unproved() != null) {
            throw new IOException(
                    "the pair is stored, but there is no receipt: " + ErrorReport.text(stored.unproved()),
                    stored.unproved());
        }
        if (receiptFile != null && stored.receipt() != null) {
            ReceiptFile.write(receiptFile, stored.receipt());
        }
        return ExitCode.DONE;
    }

    private WriteBatch batch(TableName name, byte[] keyBytes, byte[] valueBytes, long expiresAt) {
        WriteBatch batch = new WriteBatch().put(name, keyBytes, valueBytes, expiresAt);
        if (ifSequence != null) {
            batch.expect(name, keyBytes, ifSequence);
        } else if (ifAbsent) {
            batch.expectAbsent(name, keyBytes);
        }
        return batch;
    }

    private PutResult store(Database db, WriteBatch batch, TableName name, byte[] keyBytes) throws IOException {
        Commit commit =
                session().implicitTables().write(db, Set.of(name), into -> verified.write(session(), into, batch));
        if (receiptFile == null) {
            return new PutResult(commit, null, null);
        }
        try {
            return new PutResult(commit, db.proofs().receipt(new EntryKey(commit.sequence(), name, keyBytes)), null);
        } catch (IOException e) {
            return new PutResult(commit, null, e);
        }
    }

    private byte[] key() {
        if (!base64 || key.exact()) {
            return key.bytes();
        }
        byte[] decoded = key.canonicalBase64();
        if (decoded == null) {
            byte[] text = key.bytes();
            messages()
                    .note(
                            "KEY is not valid base64 and is taken as text; specify --key-encoding text or base64 to be explicit");
            return text;
        }
        return decoded;
    }
}
