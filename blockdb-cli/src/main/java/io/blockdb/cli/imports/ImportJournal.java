package io.blockdb.cli.imports;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.imports.ImportedRange;
import io.blockdb.imports.Importer;
import io.blockdb.imports.rows.ContentCheck;
import io.blockdb.proof.Sha256;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records in the database how far the import of a file has come.
 *
 * <p>Every batch of an import has a request id, which names the import and the byte of the input at which the batch
 * ends. The database stores this id in the same commit, in the table {@code _requests}. So a crash cannot separate the
 * entries from the position, and no second file can disagree. An interrupted import continues after its newest id. With
 * shards, an id is in the ledger of the first key of its batch, so all ledgers are searched.
 *
 * <p>The name of an import is a hash of the whole file and of the options that decide how a line is read. So a file
 * that grew is another import.
 *
 * <p>An id is the text {@code import/}, 32 hex digits of the name, and the numbers of a {@link ResumePoint}. A
 * {@code /} precedes each number. The run and the entries have 4 hex digits, the others 14. With fixed lengths, ids
 * sort by run and offset. Ids of an earlier version end after the lines.
 *
 * <p>The types of the columns are not a part of the name. Their hash ends the id, with 16 hex digits, if there are any.
 * So an import finds an earlier one with other types, and can refuse to put two forms of rows into one table.
 */
public final class ImportJournal {
    private static final TableName REQUESTS = TableName.of("_requests");
    private static final int NAME_BYTES = 16;
    private static final int TYPES_BYTES = 8;
    private static final int SHORT_DIGITS = 4;
    private static final int LONG_DIGITS = 14;
    private static final int RUNS_MAX = 0xffff;

    /**
     * How far an import has come: the end of a batch.
     *
     * @param run how many times the import was restarted from the beginning
     * @param offset bytes of the input up to this place
     * @param lines how many lines end in these bytes
     * @param failed how many of these lines could not be written
     * @param firstFailed number of the first of these; 0: there is none
     * @param entries how many entries the batch wrote, without the entry for its id
     * @param types the hash of the types of the columns; empty if they have none
     */
    public record ResumePoint(
            int run, long offset, long lines, long failed, long firstFailed, int entries, String types) {
        /** Where a run starts. */
        static ResumePoint start(int run, String types) {
            return new ResumePoint(run, 0, 0, 0, 0, 0, types);
        }
    }

    /** The entry for an id, and the ledger that has it. */
    private record Id(StoreSnapshot ledger, Revision entry) {
        long timestamp() throws IOException {
            return Database.history(ledger, REQUESTS, entry.key())
                    .get(0)
                    .requirePlace()
                    .timestamp();
        }
    }

    /** Gets the number of bytes that have been read. */
    @FunctionalInterface
    public interface Progress {
        void read(long bytes);
    }

    /** Hashes the bytes that are read, and reports their number. */
    private static final class HashingStream extends DigestInputStream {
        private final Progress progress;
        private long bytes;

        HashingStream(InputStream in, MessageDigest digest, Progress progress) {
            super(in, digest);
            this.progress = progress;
        }

        @Override
        public int read(byte[] chunk, int offset, int length) throws IOException {
            int read = super.read(chunk, offset, length);
            bytes += Math.max(0, read);
            progress.read(bytes);
            return read;
        }
    }

    /** What the ids of this import begin with. */
    private final String prefix;

    private final Author onBehalfOf;

    private ImportJournal(byte[] name, Author onBehalfOf) {
        this.onBehalfOf = onBehalfOf;
        this.prefix = "import/" + HexFormat.of().formatHex(name, 0, NAME_BYTES) + "/";
    }

    /**
     * The journal of an import. Reads the whole file.
     *
     * @param meaning everything but the file that decides what is written
     */
    public static ImportJournal of(
            Path file, Author onBehalfOf, List<String> meaning, ContentCheck content, Progress progress)
            throws IOException {
        MessageDigest digest = Sha256.create();
        for (String part : meaning) {
            digest.update(Sha256.create().digest(part.getBytes(StandardCharsets.UTF_8)));
        }
        try (InputStream in = new HashingStream(Files.newInputStream(file), digest, progress)) {
            content.read(in);
            in.transferTo(OutputStream.nullOutputStream());
        }
        return new ImportJournal(digest.digest(), onBehalfOf);
    }

    /** A text that only imports of the same file with the same meaning have. */
    String name() {
        return prefix;
    }

    /** The hash of the options that convert cells; empty if there are none. */
    static String hashOfTypes(String meaning) {
        byte[] hash = Sha256.create().digest(meaning.getBytes(StandardCharsets.UTF_8));
        return meaning.isEmpty() ? "" : HexFormat.of().formatHex(hash, 0, TYPES_BYTES);
    }

    /** How far the newest run has come; null if no batch of this import was ever written. */
    @Nullable
    public ResumePoint last(Database db) throws IOException {
        Id newest = id(db, "", true);
        return newest == null ? null : parse(newest.entry);
    }

    /** The entries that a run has written so far. */
    ImportedRange written(Database db, int run) throws IOException {
        String prefix = HexFormat.of().toHexDigits(run, SHORT_DIGITS) + "/";
        Id oldest = id(db, prefix, false);
        Id newest = id(db, prefix, true);
        if (oldest == null || newest == null) {
            return ImportedRange.nothing(db);
        }
        if (db.spansShards()) {
            long begin = oldest.timestamp();
            return new ImportedRange.InShards(
                    db.read(ReadPoint.NOW.time(begin - 1)).cut(), begin, newest.timestamp());
        }
        // The entry for the id is the last one of its batch.
        return new ImportedRange.InLedger(
                oldest.entry.sequence() - parse(oldest.entry).entries(), newest.entry.sequence());
    }

    /** The oldest or the newest of this import's ids. They expire after a day, but can still be read. */
    private @Nullable Id id(Database db, String begin, boolean newest) throws IOException {
        // A key of _requests is the author, a zero byte, and the id.
        byte[] key = (onBehalfOf.through(db.author()) + "\0" + prefix + begin).getBytes(StandardCharsets.UTF_8);
        List<Id> found = new ArrayList<>();
        for (StoreSnapshot ledger : db.eachLedger()) {
            try (ScanCursor ids =
                    ledger.scan(new StoreScan(REQUESTS, KeyRange.prefix(key), EntryDetail.VALUE, newest, true, 1))) {
                if (ids.next()) {
                    found.add(new Id(ledger, ids.entry().revision()));
                }
            }
        }
        found.sort(Comparator.comparing(id -> id.entry.key(), Arrays::compareUnsigned));
        return found.isEmpty() ? null : found.get(newest ? found.size() - 1 : 0);
    }

    private ResumePoint parse(Revision id) {
        String text = new String(id.key(), StandardCharsets.UTF_8);
        String[] numbers =
                text.substring(text.lastIndexOf(prefix) + prefix.length()).split("/", -1);
        boolean whole = numbers.length > 3;
        return new ResumePoint(
                HexFormat.fromHexDigits(numbers[0]),
                HexFormat.fromHexDigitsToLong(numbers[1]),
                HexFormat.fromHexDigitsToLong(numbers[2]),
                whole ? HexFormat.fromHexDigitsToLong(numbers[3]) : 0,
                whole ? HexFormat.fromHexDigitsToLong(numbers[4]) : 0,
                whole ? HexFormat.fromHexDigits(numbers[5]) : 0,
                numbers.length > 6 ? numbers[6] : "");
    }

    /**
     * The number of the run after another one.
     *
     * @throws UsageException if the file was imported too many times
     */
    static int runAfter(@Nullable ResumePoint last) {
        if (last != null && last.run() == RUNS_MAX) {
            throw new UsageException("this file was imported 65,536 times already");
        }
        return last == null ? 0 : last.run() + 1;
    }

    /** The request ids of the run that begins or continues at a place. */
    Importer.Journal after(ResumePoint from) {
        return (batch, failed, firstFailed) -> requestId(new ResumePoint(
                from.run(),
                batch.offset(),
                batch.linesEnded(),
                failed,
                firstFailed,
                batch.operations().size(),
                from.types()));
    }

    /** The request id for the batch that ends at a place. */
    public byte[] requestId(ResumePoint end) {
        HexFormat hex = HexFormat.of();
        String place = String.join(
                "/",
                hex.toHexDigits(end.run(), SHORT_DIGITS),
                hex.toHexDigits(end.offset(), LONG_DIGITS),
                hex.toHexDigits(end.lines(), LONG_DIGITS),
                hex.toHexDigits(end.failed(), LONG_DIGITS),
                hex.toHexDigits(end.firstFailed(), LONG_DIGITS),
                hex.toHexDigits(end.entries(), SHORT_DIGITS));
        return (prefix + place + (end.types().isEmpty() ? "" : "/" + end.types())).getBytes(StandardCharsets.US_ASCII);
    }
}
