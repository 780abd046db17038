package io.blockdb.cli;

import io.blockdb.base.TimeText;
import io.blockdb.cli.database.Database;
import io.blockdb.cli.database.Moment;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * The value of {@code --at}: the height of a block, a time, or a cut of shards.
 *
 * @param moment the height, or microseconds since the Unix epoch
 * @param cut as {@link Moment#cut}. If it is not null, it replaces the height
 */
public record At(boolean isTime, long moment, @Nullable String cut) {
    /** Reads the value. */
    public static final class Text implements ITypeConverter<At> {
        @Override
        public At convert(String text) {
            if (text.matches("[0-9]{1,16}(\\.[0-9]{1,16}){1,63}")) {
                return new At(false, 0, text);
            }
            boolean isTime = text.indexOf('-', 1) > 0;
            try {
                return new At(isTime, isTime ? TimeText.parse(text) : Long.parseLong(text), null);
            } catch (NumberFormatException e) {
                throw new TypeConversionException(
                        "'" + text + "' is neither the height of a block nor a time such as 2026-06-30T23:59:59Z");
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    /**
     * The database as it was then, or as it is now if {@code at} is null.
     *
     * @throws UsageException if there is no such block, or the time is before the first one or in the future
     */
    public static Moment of(Database db, @Nullable At at) throws IOException {
        if (at == null) {
            return db.now();
        }
        if (at.isTime || at.cut != null) {
            try {
                return at.cut != null ? db.atCut(at.cut) : db.atTime(at.moment);
            } catch (IllegalArgumentException e) {
                throw new UsageException("--at: " + e.getMessage());
            }
        }
        long height = at.moment;
        long newest = newest(db.now());
        if (height > newest) {
            db.requireWhole();
        }
        if (height < 0 || height > newest) {
            throw new UsageException("--at " + height + ": there is no such block, the newest is " + newest);
        }
        return db.at(height);
    }

    /** With shards, a height belongs to the ledger of a key, which may be the longest. */
    private static long newest(Moment now) throws IOException {
        String cut = now.cut();
        return cut == null
                ? now.height()
                : Arrays.stream(cut.split("\\.", -1))
                        .mapToLong(Long::parseLong)
                        .max()
                        .orElseThrow();
    }
}
