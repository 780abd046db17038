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
 * Stores the progress of a file import in the database, so that an interrupted import can resume.
 *
 * <p>Every batch has a request id, which identifies the import and the input offset at which the batch ends. The
 * database stores that id in the table {@code _requests}, in the same commit as the batch. A crash therefore cannot
 * separate the entries from the recorded progress, and there is no separate progress file that could disagree. An
 * interrupted import resumes after its newest id. In a sharded database, an id is stored in the shard of its batch's
 * first key, so all shards are searched.
 *
 * <p>An import is identified by its <i>name</i>: a hash of the whole file, and of the options that determine how lines
 * are parsed. A file that has grown therefore counts as a different import.
 *
 * <p>A request id consists of {@code import/}, 32 hex digits of the name, and the numbers of a {@link ResumePoint},
 * each preceded by {@code /}. The run number and the entry count have 4 hex digits, and the other numbers 14. These
 * fixed widths make ids sort by run and offset. Ids written by older releases end after the line count.
 *
 * <p>Column types are not part of the name. If there are any, 16 hex digits of their hash are appended to the id. An
 * import can therefore find an earlier import of the same file with other types, and avoid mixing two row formats in
 * one table.
 */
public final class ImportJournal {
    private static final TableName REQUESTS = TableName.of("_requests");
    private static final int NAME_BYTES = 16;
    private static final int TYPES_BYTES = 8;
    private static final int SHORT_DIGITS = 4;
    private static final int LONG_DIGITS = 14;
    private static final int RUNS_MAX = 0xffff;

    /**
     * The progress of an import at the end of a batch, from where it can be resumed.
     *
     * @param run the number of times that the import has been restarted from the beginning
     * @param offset the byte offset in the input at which the batch ends
     * @param lines the number of lines that end at or before that offset
     * @param failed how many of those lines could not be written
     * @param firstFailed the number of the first failed line, or 0 if none has failed
     * @param entries the number of entries that the batch wrote, excluding the entry for its request id
     * @param types the hash of the column types; empty if no column is converted
     */
    public record ResumePoint(
            int run, long offset, long lines, long failed, long firstFailed, int entries, String types) {
        /** Returns the resume point at the beginning of the file, for a new run. */
        static ResumePoint start(int run, String types) {
            return new ResumePoint(run, 0, 0, 0, 0, 0, types);
        }
    }

    /** The {@code _requests} entry that stores a request id, and a snapshot of the ledger or shard that contains it. */
    private record Id(StoreSnapshot ledger, Revision entry) {
        long timestamp() throws IOException {
            return Database.history(ledger, REQUESTS, entry.key())
                    .get(0)
                    .requirePlace()
                    .timestamp();
        }
    }

    /** Receives the total number of bytes read so far, while the file is being hashed. */
    @FunctionalInterface
    public interface Progress {
        void read(long bytes);
    }

    /** A stream that hashes the bytes that pass through it, and reports their running total. */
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

    /** The common prefix of this import's request ids: {@code import/}, the hash of file and options, and a slash. */
    private final String prefix;

    private final Author onBehalfOf;

    private ImportJournal(byte[] name, Author onBehalfOf) {
        this.onBehalfOf = onBehalfOf;
        this.prefix = "import/" + HexFormat.of().formatHex(name, 0, NAME_BYTES) + "/";
    }

    /**
     * Creates the journal for importing a file. This reads the whole file to hash it.
     *
     * @param meaning everything other than the file's content that determines what is written, such as the options
     * @param content inspects the file's content during the same pass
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

    /**
     * Returns a string that identifies this import. Only imports of the same file content with the same options share
     * it.
     */
    String name() {
        return prefix;
    }

    /**
     * Returns 16 hex digits of the hash of the column type options, or an empty string if there are no such options.
     */
    static String hashOfTypes(String meaning) {
        byte[] hash = Sha256.create().digest(meaning.getBytes(StandardCharsets.UTF_8));
        return meaning.isEmpty() ? "" : HexFormat.of().formatHex(hash, 0, TYPES_BYTES);
    }

    /** Returns the progress of the import's latest run, or null if no batch of this import has ever been written. */
    @Nullable
    public ResumePoint last(Database db) throws IOException {
        Id newest = findId(db, "", true);
        return newest == null ? null : parse(newest.entry);
    }

    /** Returns the range of entries that the given run of this import has written so far. */
    ImportedRange written(Database db, int run) throws IOException {
        String prefix = HexFormat.of().toHexDigits(run, SHORT_DIGITS) + "/";
        Id oldest = findId(db, prefix, false);
        Id newest = findId(db, prefix, true);
        if (oldest == null || newest == null) {
            return ImportedRange.nothing(db);
        }
        if (db.spansShards()) {
            long begin = oldest.timestamp();
            return new ImportedRange.InShards(
                    db.read(ReadPoint.NOW.time(begin - 1)).cut(), begin, newest.timestamp());
        }
        // A request id is the last entry of its batch, so the range starts at the first entry of the oldest id's batch.
        return new ImportedRange.InLedger(
                oldest.entry.sequence() - parse(oldest.entry).entries(), newest.entry.sequence());
    }

    /**
     * Returns the oldest or newest request id of this import whose run number matches {@code runPrefix}, or null if
     * there is none. An empty prefix matches every run. Request ids expire after a day, so the scan includes expired
     * entries.
     */
    private @Nullable Id findId(Database db, String runPrefix, boolean newest) throws IOException {
        // A key in _requests consists of the author, a zero byte, and the request id.
        byte[] key = (onBehalfOf.through(db.author()) + "\0" + prefix + runPrefix).getBytes(StandardCharsets.UTF_8);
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
        boolean hasCounts = numbers.length > 3;
        return new ResumePoint(
                HexFormat.fromHexDigits(numbers[0]),
                HexFormat.fromHexDigitsToLong(numbers[1]),
                HexFormat.fromHexDigitsToLong(numbers[2]),
                hasCounts ? HexFormat.fromHexDigitsToLong(numbers[3]) : 0,
                hasCounts ? HexFormat.fromHexDigitsToLong(numbers[4]) : 0,
                hasCounts ? HexFormat.fromHexDigits(numbers[5]) : 0,
                numbers.length > 6 ? numbers[6] : "");
    }

    /**
     * Returns the number of the run that follows {@code last}, or 0 if {@code last} is null.
     *
     * @throws UsageException if the file has been imported too many times
     */
    static int runAfter(@Nullable ResumePoint last) {
        if (last != null && last.run() == RUNS_MAX) {
            throw new UsageException("this file was imported 65,536 times already");
        }
        return last == null ? 0 : last.run() + 1;
    }

    /** Returns the generator of request ids for a run that starts or resumes at the given point. */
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

    /** Returns the request id for the batch that ends at the given resume point. */
    public byte[] requestId(ResumePoint end) {
        HexFormat hex = HexFormat.of();
        String numbers = String.join(
                "/",
                hex.toHexDigits(end.run(), SHORT_DIGITS),
                hex.toHexDigits(end.offset(), LONG_DIGITS),
                hex.toHexDigits(end.lines(), LONG_DIGITS),
                hex.toHexDigits(end.failed(), LONG_DIGITS),
                hex.toHexDigits(end.firstFailed(), LONG_DIGITS),
                hex.toHexDigits(end.entries(), SHORT_DIGITS));
        return (prefix + numbers + (end.types().isEmpty() ? "" : "/" + end.types()))
                .getBytes(StandardCharsets.US_ASCII);
    }
}
