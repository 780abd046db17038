package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.FixedRows;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.TerminalWidth;
import io.blockdb.db.Stats;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.TimeToLive;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code stats --watch}: prints the statistics periodically, with rates per second. The database stays open
 * read-only, so other processes can write to it.
 */
final class StatsWatch {
    private static final List<Column> COLUMNS = List.of(
            Column.time("timestamp", "TIME"),
            Column.number("entries", "ENTRIES"),
            Column.number("entries_per_second", "PUTS/S"),
            Column.number("blocks", "BLOCKS"),
            Column.number("blocks_per_second", "BLOCKS/S"),
            Column.number("ledger_bytes", "LEDGER"),
            Column.number("ledger_bytes_per_second", "BYTES/S"),
            Column.number("index_bytes", "INDEX"),
            Column.number("sstables", "SSTABLES"),
            Column.number("memtable_entries", "MEMTABLES"),
            Column.number("compactions", "COMPACTIONS"),
            Column.text("in_use_by", "IN USE BY"));

    /**
     * One sample of the statistics.
     *
     * @param nanos the value of {@link System#nanoTime} at the sample, for computing rates
     * @param micros the wall-clock time in microseconds since the Unix epoch
     */
    private record Sample(long nanos, long micros, DatabaseStatistics figures) {
        Stats stats() {
            return figures.stats();
        }
    }

    private final CliSession session;
    private final DatabaseProvider source;
    private final OutputFormat format;
    private final boolean repaint;
    private @Nullable Sample last;
    private int paintedLines;

    /**
     * Creates a display, which {@link #run(double, long)} starts.
     *
     * @param repaint whether to redraw the text in place, instead of printing a line for each sample
     */
    StatsWatch(CliSession session, DatabaseProvider source, OutputFormat format, boolean repaint) {
        this.session = session;
        this.source = source;
        this.format = format;
        this.repaint = repaint;
    }

    /**
     * Prints samples until the command is cancelled or {@code count} is reached.
     *
     * @param seconds the interval between samples
     * @param count the number of samples, or 0 for no limit
     */
    void run(double seconds, long count) throws IOException {
        source.reading(db -> {
            run(db, seconds, count);
            return true;
        });
    }

    private void run(Database db, double seconds, long count) throws IOException {
        try (Rows rows = repaint ? null : rows()) {
            for (long done = 0; count == 0 || done < count; done++) {
                if (done > 0) {
                    session.cancellation().pause((long) (seconds * 1e9));
                }
                Sample sample = sample(db);
                if (rows == null) {
                    paint(sample, seconds);
                } else {
                    rows.add(cells(sample));
                }
                session.out().flush();
                last = sample;
            }
        }
    }

    private Rows rows() {
        switch (format) {
            case TABLE:
                return new FixedRows(session.out(), COLUMNS);
            case JSON:
                return Rows.of(OutputFormat.JSONL, session, COLUMNS);
            default:
                return Rows.of(format, session, COLUMNS);
        }
    }

    private Sample sample(Database db) throws IOException {
        db.refresh();
        return new Sample(System.nanoTime(), TimeToLive.expiry(session.clock(), 0), db.statistics());
    }

    private @Nullable Object[] cells(Sample sample) {
        Stats stats = sample.stats();
        return new @Nullable Object[] {
            sample.micros(),
            stats.entries(),
            entriesPerSecond(sample),
            stats.blocks(),
            blocksPerSecond(sample),
            stats.ledgerBytes(),
            bytesPerSecond(sample),
            stats.indexBytes(),
            (long) stats.sstables(),
            stats.memtableEntries(),
            stats.compactions(),
            sample.figures().writer()
        };
    }

    private @Nullable Long entriesPerSecond(Sample now) {
        Sample then = last;
        return then == null
                ? null
                : rate(then, now, now.stats().entries() - then.stats().entries());
    }

    private @Nullable Long blocksPerSecond(Sample now) {
        Sample then = last;
        return then == null
                ? null
                : rate(then, now, now.stats().blocks() - then.stats().blocks());
    }

    private @Nullable Long bytesPerSecond(Sample now) {
        Sample then = last;
        return then == null
                ? null
                : rate(then, now, now.stats().ledgerBytes() - then.stats().ledgerBytes());
    }

    private static long rate(Sample then, Sample now, long difference) {
        return Math.round(difference * 1e9 / Math.max(1, now.nanos() - then.nanos()));
    }

    private void paint(Sample sample, double seconds) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add("");
        lines.addAll(StatsText.lines(sample.figures()));
        List<String> rates = new ArrayList<>();
        rate(rates, entriesPerSecond(sample), "puts");
        rate(rates, blocksPerSecond(sample), "blocks");
        Long bytes = bytesPerSecond(sample);
        if (bytes != null) {
            rates.add(Sizes.format(Math.max(0, bytes)) + " of ledger");
        }
        lines.add("  Per second: " + (rates.isEmpty() ? "-" : String.join(", ", rates)));
        String every = String.format(Locale.ROOT, seconds == Math.rint(seconds) ? "%.0f" : "%.1f", seconds);
        lines.add(session.style().strong("every " + every + " s, Ctrl-C ends"));
        StringBuilder screen = new StringBuilder(paintedLines == 0 ? "" : "\u001b[" + paintedLines + "A\u001b[J");
        int width = TerminalWidth.of(session.streams());
        paintedLines = lines.size() - 1;
        for (String line : lines.subList(1, lines.size())) {
            screen.append(line.startsWith("\u001b") ? line : TerminalWidth.cut(line, width))
                    .append('\n');
        }
        session.out().text(screen.toString());
    }

    private static void rate(List<String> rates, @Nullable Long number, String what) {
        if (number != null) {
            rates.add(CountFormat.format(number) + " " + what);
        }
    }
}
