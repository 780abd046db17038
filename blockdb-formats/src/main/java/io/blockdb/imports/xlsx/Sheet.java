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
 * The cells of a sheet as TSV with escapes, so that an import finds its header and its totals as in any other table.
 * Line n is row n. The text is kept compressed, with one byte for the kind of each cell.
 *
 * <p>Threading: filled by one thread, and immutable after {@link #finish}.
 */
public final class Sheet {
    private static final int ROWS_MAX = 1 << 20;
    private static final int COLUMNS_MAX = 1 << 14;
    private static final int ROW_LENGTH_MAX = 1 << 20;
    private static final CellKind[] KINDS = CellKind.values();

    /** @param currency the one that its format shows; empty if there is none */
    record Cell(CellKind kind, String text, String currency) {
        Cell(CellKind kind, String text) {
            this(kind, text, "");
        }
    }

    private record CurrencyUse(int row, String currency) {}

    /** For each column, its last amount with a currency, and the last one with another currency than that. */
    private final Map<Integer, CurrencyUse> lastCurrency = new HashMap<>();

    private final Map<Integer, CurrencyUse> otherCurrency = new HashMap<>();

    /** The hidden rows that have a value. */
    private final BitSet hiddenRows = new BitSet();

    private final BitSet hiddenColumns = new BitSet();
    private final BitSet filledColumns = new BitSet();

    private final String name;
    private final Workbook.Limits limits;
    private final Buffer packed = new Buffer();
    private final Writer out = new OutputStreamWriter(new DeflaterOutputStream(packed), UTF_8);
    private final Buffer kinds = new Buffer();

    /** For each row, the number of cells up to its end. */
    private int[] ends = new int[64];

    private int rows = 1;
    private int firstColumn = COLUMNS_MAX;
    private int width;
    private int rowLength;
    private long length;

    /** Bytes that are read without a copy. */
    private static final class Buffer extends ByteArrayOutputStream {
        byte[] array() {
            return buf;
        }
    }

    Sheet(String name, Workbook.Limits limits) {
        this.name = name;
        this.limits = limits;
    }

    /** Adds a cell that is not empty. Rows count from 1, and columns from 0. */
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
            // A sign without a locale fits that sign with any locale.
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
        limits.checkMemory(2L * (packed.size() + kinds.size()));
    }

    /** Marks the row of the last cell as hidden. */
    void hideRow() {
        hiddenRows.set(rows);
    }

    /** Marks columns as hidden. They count from 1, and include the last one. */
    void hideColumns(int first, int last) {
        if (first >= 1 && first <= Math.min(last, COLUMNS_MAX)) {
            hiddenColumns.set(first - 1, Math.min(last, COLUMNS_MAX));
        }
    }

    /** A warning about the hidden rows below a line, and the hidden columns; null if none has a value. */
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

    /** The kind of a field of {@link #text}. */
    public CellKind kind(long line, int field) {
        int column = firstColumn + field;
        return column < cells((int) line) ? KINDS[kinds.array()[ends[(int) line - 1] + column]] : CellKind.EMPTY;
    }

    /** Names two cells of a field, below a line, whose formats show different currencies; null if there are none. */
    public @Nullable String mixedCurrencies(long below, int field) {
        CurrencyUse other = otherCurrency.get(firstColumn + field);
        CurrencyUse last = lastCurrency.get(firstColumn + field);
        return other == null || last == null || other.row <= below
                ? null
                : "line " + other.row + " is in " + other.currency + ", but line " + last.row + " is in "
                        + last.currency;
    }

    /** The text in UTF-8. Rows that are not empty have equally many fields. Empty columns at the left are dropped. */
    @SuppressWarnings("JdkObsolete") // SequenceInputStream takes nothing else.
    public InputStream text() {
        InputStream unpacked = new InflaterInputStream(new ByteArrayInputStream(packed.array(), 0, packed.size()));
        Iterator<String> lines = new BufferedReader(new InputStreamReader(unpacked, UTF_8))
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
