package io.blockdb.cli.options;

import io.blockdb.cli.backend.Database;
import io.blockdb.client.AsOf;
import io.blockdb.postgres.history.SourceTime;
import io.blockdb.service.Cut;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * The value of {@code --at}: the height of a block, a time or date, a cut of shards, or a time of a followed source.
 *
 * @param moment the height, or microseconds since the Unix epoch
 * @param cut a cut of several shards. If it is not null, it replaces the height
 * @param sinceExpired whether the entries show that have expired since
 * @param source a time of a followed source. No command sees one, because {@link SourceTimeResolver} replaces it first
 */
public record AtOption(
        boolean isTime,
        long moment,
        @Nullable Cut cut,
        boolean sinceExpired,
        @Nullable SourceTime source) {
    /** In place of a time: the date of today was given. */
    private static final long PRESENT = Long.MAX_VALUE;

    AtOption(boolean isTime, long moment, @Nullable Cut cut, boolean sinceExpired) {
        this(isTime, moment, cut, sinceExpired, null);
    }

    /** Reads the value. */
    public static final class Converter implements ITypeConverter<AtOption> {
        @Override
        public AtOption convert(String text) {
            if (text.startsWith("source:")) {
                return ofSource(text.substring("source:".length()));
            }
            if (text.matches("(0?[1-9]|[12][0-9]|3[01])\\.(0?[1-9]|[12][0-9]|3[01])\\.(19|20)[0-9]{2}")) {
                throw new TypeConversionException(
                        "'" + text + "' looks like a date: write it like 2026-06-30. If it is a snapshot (cut) of three"
                                + " shards, put a 0 before its last height");
            }
            if (text.matches("[0-9]{1,16}(\\.[0-9]{1,16}){1,63}")) {
                return new AtOption(false, 0, Cut.parse(text, text.split("\\.", -1).length), false);
            }
            try {
                if (text.indexOf('-', 1) < 0) {
                    return new AtOption(false, Long.parseLong(text), null, false);
                }
                Long time =
                        ReadPoint.NOW.time(text, LocalDate.now(ZoneOffset.UTC)).micros();
                return new AtOption(true, time == null ? PRESENT : time, null, false);
            } catch (NumberFormatException e) {
                throw new TypeConversionException(
                        "'" + text + "' is neither the height of a block nor a time such as 2026-06-30T23:59:59Z");
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }

        /** Reads TIME or NAME:TIME. A time has a dash before its first colon, and a follower's name has none. */
        private static AtOption ofSource(String text) {
            int colon = text.matches("\\w+:.*") ? text.indexOf(':') : -1;
            try {
                Long time = ReadPoint.NOW
                        .time(text.substring(colon + 1), LocalDate.now(ZoneOffset.UTC))
                        .micros();
                String follower = text.substring(0, Math.max(0, colon));
                return new AtOption(false, 0, null, false, new SourceTime(follower, time == null ? PRESENT : time));
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("after source:, " + e.getMessage());
            }
        }
    }

    /** The moment of a verified or proved read. */
    public static AsOf asOf(@Nullable AtOption at) {
        if (at == null || (at.isTime && at.moment == PRESENT)) {
            return AsOf.NOW;
        }
        AsOf asOf = at.isTime
                ? AsOf.time(Instant.EPOCH.plus(at.moment, ChronoUnit.MICROS))
                : new AsOf(at.cut != null ? at.cut.heights() : List.of(at.moment), null);
        return at.sinceExpired ? asOf.withSinceExpired() : asOf;
    }

    /**
     * The database as it was then, or as it is now if {@code at} is null.
     *
     * @throws UsageException if there is no such block, or the time is before the first one or in the future
     */
    public static StoreSnapshot of(Database db, @Nullable AtOption at) throws IOException {
        if (at == null || (at.isTime && at.moment == PRESENT)) {
            return db.now();
        }
        if (at.cut != null && !db.spansShards()) {
            throw new UsageException("--at: '" + at.cut
                    + "' is a cross-shard snapshot, but this database has a single ledger; give a height or a"
                    + " date like 2026-06-30");
        }
        if (at.isTime || at.cut != null) {
            try {
                return db.read((at.cut != null ? ReadPoint.NOW.cut(at.cut) : ReadPoint.NOW.time(at.moment))
                        .sinceExpired(at.sinceExpired));
            } catch (IllegalArgumentException e) {
                throw new UsageException("--at: " + e.getMessage());
            }
        }
        long height = at.moment;
        // With shards, a height belongs to the ledger of a key, which may be the longest.
        long newest = Collections.max(db.now().cut().heights());
        if (height > newest) {
            db.requireWhole();
        }
        if (height < 0 || height > newest) {
            throw new UsageException("--at " + height + ": there is no such block, the newest is " + newest);
        }
        return db.read(ReadPoint.NOW.cut(new Cut(List.of(height))).sinceExpired(at.sinceExpired));
    }
}
