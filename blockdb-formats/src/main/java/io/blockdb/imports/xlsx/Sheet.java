package io.blockdb.imports.xlsx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.SequenceInputStream;
import java.io.Writer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.StringJoiner;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The cells of a worksheet, converted to TSV with escapes so that an import can detect its header and totals as in any
 * other file. Line n of the TSV is row n of the sheet. The text is held compressed in memory, along with one byte per
 * cell for the cell's {@link CellKind}.
 *
 * <p>One thread fills the sheet. It is immutable after {@link #finish}.
 */
public final class Sheet {
    private static final int ROWS_MAX = 1 << 20;
    private static final int COLUMNS_MAX = 1 << 14;
    private static final int ROW_LENGTH_MAX = 1 << 20;
    private static final CellKind[] KINDS = CellKind.values();

    /**
     * The type and text of one cell.
     *
     * @param currency the currency that the cell's number format displays; empty if there is none
     */
    record Cell(CellKind kind, String text, String currency) {
        Cell(CellKind kind, String text) {
            this(kind, text, "");
        }
    }

    private record CurrencyUse(int row, String currency) {}

    /**
     * Maps each column index to the row and currency of the column's last amount that has a currency.
     * {@link #otherCurrency} holds the same for the last earlier amount in a different currency.
     */
    private final Map<Integer, CurrencyUse> lastCurrency = new HashMap<>();

    private final Map<Integer, CurrencyUse> otherCurrency = new HashMap<>();

    /** The 1-based numbers of the hidden rows that contain a value. */
    private final BitSet hiddenRows = new BitSet();

    private final BitSet hiddenColumns = new BitSet();
    private final BitSet filledColumns = new BitSet();

    private final String name;
    private final Workbook.Limits limits;
    private final Buffer compressed = new Buffer();
    private final Writer out = new OutputStreamWriter(new DeflaterOutputStream(compressed), UTF_8);
    private final Buffer kinds = new Buffer();

    /**
     * The cumulative cell count, indexed by 1-based row number. Each element is the index in {@link #kinds} just after
     * that row's last cell.
     */
    private int[] ends = new int[64];

    private int rows = 1;
    private int firstColumn = COLUMNS_MAX;
    private int width;
    private int rowLength;
    private long length;

    /** A byte buffer that exposes its backing array, so that it can be read without copying. */
    private static final class Buffer extends ByteArrayOutputStream {
        byte[] array() {
            return buf;
        }
    }

    Sheet(String name, Workbook.Limits limits) {
        this.name = name;
        this.limits = limits;
    }

    /** Appends a non-empty cell. Cells must be added in row-major order. Rows count from 1, and columns from 0. */
    void add(int row, int column, Cell cell) throws IOException {
        XmlPart.require(row <= ROWS_MAX && column < COLUMNS_MAX, "a cell is outside of the sheet");
        XmlPart.require(row > rows || row == rows && column >= cells(row), "its cells are not in order");
        ends = row < ends.length ? ends : Arrays.copyOf(ends, Math.min(2 * row, ROWS_MAX + 1));
        while (rows < row) {
            out.write('\n');
            ends[++rows] = kinds.size();
            rowLength = 0;
        }
        String text = cell.text
                .replace("\\", "\\\\")
                .replace("\t", "\\t")
                .replace("\n", "\\n")
                .replace("\r", "\\r")
                .replace("\0", "\\0");
        out.write("\t".repeat(column - Math.max(0, cells(row) - 1)) + text);
        kinds.writeBytes(new byte[column - cells(row)]);
        kinds.write(Arrays.binarySearch(KINDS, cell.kind));
        ends[row] = kinds.size();
        if (!cell.currency.isEmpty()) {
            // A currency symbol without a locale is compatible with the same symbol in any locale.
            CurrencyUse before = lastCurrency.get(column);
            String currency =
                    before != null && before.currency.startsWith(cell.currency + " ") ? before.currency : cell.currency;
            lastCurrency.put(column, new CurrencyUse(row, currency));
            if (before != null && !(currency + " ").startsWith(before.currency + " ")) {
                otherCurrency.put(column, before);
            }
        }
        filledColumns.set(column);
        firstColumn = Math.min(firstColumn, column);
        width = Math.max(width, column + 1);
        rowLength += text.length();
        length += text.length();
        if (rowLength > ROW_LENGTH_MAX) {
            throw new UsageException("row " + row + " has more than " + Sizes.format(ROW_LENGTH_MAX));
        }
        limits.checkText(length + (long) rows * width);
        limits.checkMemory(2L * (compressed.size() + kinds.size()));
    }

    /** Marks the row of the most recently added cell as hidden. */
    void hideRow() {
        hiddenRows.set(rows);
    }

    /** Marks the columns from {@code first} to {@code last}, inclusive and counted from 1, as hidden. */
    void hideColumns(int first, int last) {
        if (first >= 1 && first <= Math.min(last, COLUMNS_MAX)) {
            hiddenColumns.set(first - 1, Math.min(last, COLUMNS_MAX));
        }
    }

    /**
     * Returns a warning that the import includes hidden rows or columns, or null if none of them has a value. Rows up
     * to and including line {@code below} are ignored.
     */
    public @Nullable String hidden(long below) {
        BitSet lines = (BitSet) hiddenRows.clone();
        lines.clear(0, (int) below + 1);
        BitSet columns = (BitSet) hiddenColumns.clone();
        columns.and(filledColumns);
        StringJoiner found = new StringJoiner(" and ");
        if (!lines.isEmpty()) {
            found.add(CountFormat.format(lines.cardinality(), "hidden row") + " (first: " + lines.nextSetBit(0) + ")");
        }
        if (!columns.isEmpty()) {
            found.add(CountFormat.format(columns.cardinality(), "hidden column") + " (first: "
                    + letters(columns.nextSetBit(0)) + ")");
        }
        return found.length() == 0
                ? null
                : "the import includes " + found
                        + ". To leave out what is hidden, copy the visible cells to a new sheet";
    }

    private static String letters(int column) {
        return (column < 26 ? "" : letters(column / 26 - 1)) + (char) ('A' + column % 26);
    }

    private int cells(int row) {
        return ends[row] - ends[row - 1];
    }

    void finish() throws IOException {
        out.close();
    }

    boolean isEmpty() {
        return width == 0;
    }

    public String name() {
        return name;
    }

    /** Returns the type of a cell, given its 1-based line number and 0-based field index in {@link #text}. */
    public CellKind kind(long line, int field) {
        int column = firstColumn + field;
        return column < cells((int) line) ? KINDS[kinds.array()[ends[(int) line - 1] + column]] : CellKind.EMPTY;
    }

    /**
     * Returns a message that names two rows whose cells in a column are formatted with different currencies, or null if
     * there are none. Rows up to and including line {@code below} are ignored.
     */
    public @Nullable String mixedCurrencies(long below, int field) {
        CurrencyUse other = otherCurrency.get(firstColumn + field);
        CurrencyUse last = lastCurrency.get(firstColumn + field);
        return other == null || last == null || other.row <= below
                ? null
                : "line " + other.row + " is in " + other.currency + ", but line " + last.row + " is in "
                        + last.currency;
    }

    /**
     * Returns the sheet as TSV in UTF-8. All non-empty rows have the same number of fields, and empty leading columns
     * are omitted.
     */
    @SuppressWarnings("JdkObsolete") // SequenceInputStream requires an Enumeration.
    public InputStream text() {
        InputStream decompressed =
                new InflaterInputStream(new ByteArrayInputStream(compressed.array(), 0, compressed.size()));
        Iterator<String> lines = new BufferedReader(new InputStreamReader(decompressed, UTF_8))
                .lines()
                .iterator();
        return new SequenceInputStream(new Enumeration<InputStream>() {
            private int row;

            @Override
            public boolean hasMoreElements() {
                return lines.hasNext();
            }

            @Override
            public InputStream nextElement() {
                String line = lines.next();
                String padding = "\t".repeat(width - cells(++row));
                return new ByteArrayInputStream(
                        (line.isEmpty() ? "\n" : line.substring(firstColumn) + padding + "\n").getBytes(UTF_8));
            }
        });
    }
}
