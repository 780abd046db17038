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
 * The parsed value of {@code --at} or a similar option: a block height, a time or date, a cross-shard snapshot, or a
 * time on the clock of a captured PostgreSQL database.
 *
 * @param isTime whether {@code moment} is a time rather than a height
 * @param moment the block height, or microseconds since the Unix epoch
 * @param cut a cross-shard snapshot, which takes the place of the height; null for none
 * @param sinceExpired whether to include entries that have expired since that point in time
 * @param source the time given as {@code source:TIME}, or null. Commands always see null, because
 *     {@link SourceTimeResolver} converts such a time before they run
 */
public record AtOption(
        boolean isTime,
        long moment,
        @Nullable Cut cut,
        boolean sinceExpired,
        @Nullable SourceTime source) {
    /** The sentinel time that means "now", used when the option gives today's date. */
    private static final long PRESENT = Long.MAX_VALUE;

    AtOption(boolean isTime, long moment, @Nullable Cut cut, boolean sinceExpired) {
        this(isTime, moment, cut, sinceExpired, null);
    }

    /** Parses the option's argument for picocli. */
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

        /**
         * Parses the part after {@code source:}, which is TIME or NAME:TIME. The two forms are unambiguous, because a
         * time has a dash before its first colon, and a connector's name contains no dash.
         */
        private static AtOption ofSource(String text) {
            int colon = text.matches("\\w+:.*") ? text.indexOf(':') : -1;
            try {
                Long time = ReadPoint.NOW
                        .time(text.substring(colon + 1), LocalDate.now(ZoneOffset.UTC))
                        .micros();
                String connector = text.substring(0, Math.max(0, colon));
                return new AtOption(false, 0, null, false, new SourceTime(connector, time == null ? PRESENT : time));
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException("after source:, " + e.getMessage());
            }
        }
    }

    /** Converts the option to the point in time of a verified or proved read. Null means the current state. */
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
     * Opens the snapshot that the option selects, or the current snapshot if {@code at} is null.
     *
     * @throws UsageException if there is no such block, or the time is before the first block or in the future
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
        // With shards, a single height refers to the shard of the key that is read. That shard is not known here, so
        // allow any height up to that of the longest shard.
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
