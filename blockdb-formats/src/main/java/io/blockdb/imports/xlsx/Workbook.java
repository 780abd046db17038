package io.blockdb.imports.xlsx;

import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.MissingResourceException;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import javax.xml.stream.XMLStreamException;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipFile;
import org.apache.commons.compress.utils.SeekableInMemoryByteChannel;
import org.apache.commons.io.input.BoundedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads an Excel workbook, which is a zip archive of XML files called parts. The methods throw a {@link UsageException}
 * if the workbook is corrupt, and fail with {@link ErrorCode#TOO_LARGE} if it exceeds its {@link Limits}.
 *
 * <p>Not thread-safe.
 */
public final class Workbook implements Closeable {
    /** The advice in error messages about formulas that have no calculated result. */
    public static final String RECALCULATE =
            "open the workbook in Excel or LibreOffice, recalculate it (Ctrl+Shift+F9 in LibreOffice), and save it";

    private static final String ROOT_RELATIONSHIPS = "_rels/.rels";
    private static final Pattern ADDRESS = Pattern.compile("([A-Z]{1,3})[0-9]+");
    private static final int STRING_BYTES = 48;
    private static final int ENTRY_BYTES = 1024;
    private static final int SHEET_NAME_LENGTH_MAX = 255;

    /**
     * The resource limits for reading a workbook.
     *
     * @param inflated the maximum total size of the XML files that are read, in bytes after decompression
     * @param text the maximum size of the sheet, in characters of the equivalent CSV
     * @param memory the maximum number of bytes for each of three things: the file itself, its shared strings and
     *     formats, and the compressed sheet
     * @param advice what the error message recommends for a workbook that exceeds a limit
     */
    public record Limits(long inflated, long text, long memory, String advice) {
        public static final Limits OF_SERVER =
                new Limits(64 << 20, 8 << 20, 16 << 20, "import it with 'blockdb-cli import FILE --url URL'");
        public static final Limits OF_COMMAND_LINE = new Limits(
                1 << 30,
                1 << 30,
                Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 5),
                "save the sheet as CSV, and import that");

        void checkText(long characters) {
            check(characters, text, "has a sheet with more than %s of text");
        }

        void checkMemory(long bytes) {
            check(bytes, memory, "needs more than %s of memory");
        }

        private void check(long found, long max, String what) {
            if (found > max) {
                throw new StoreException(
                        ErrorCode.TOO_LARGE,
                        "the workbook " + what.formatted(Sizes.format(max)) + ", and nothing was written: " + advice);
            }
        }
    }

    private interface ElementReader {
        void read(XmlPart element) throws IOException, XMLStreamException;
    }

    private final ZipFile zip;
    private final Limits limits;
    private final Map<String, ZipArchiveEntry> parts = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    /**
     * Maps each worksheet's relationship id to the path of its XML file in the archive. {@link #byName} maps sheet
     * names to the same paths.
     */
    private final Map<String, String> byId = new HashMap<>();

    private final Map<String, String> byName = new LinkedHashMap<>();
    private final List<String> visible = new ArrayList<>();
    private final List<String> strings = new ArrayList<>();
    private final Map<Integer, CellFormat> formats = new HashMap<>();
    private final List<CellFormat> styles = new ArrayList<>();
    private @Nullable String stringsPart;
    private @Nullable String stylesPart;
    private String main = "xl/workbook.xml";
    private boolean isWorkbook;
    private boolean from1904;

    /** Whether the workbook declares that the stored results of its formulas may be placeholders or out of date. */
    private boolean uncalculated;

    private boolean hasFormulas;
    private long inflated;
    private long memory;

    private Workbook(byte[] file, Limits limits) {
        this.limits = limits;
        accountMemory(directoryMemory(file));
        try {
            this.zip = ZipFile.builder()
                    .setSeekableByteChannel(new SeekableInMemoryByteChannel(file))
                    .setIgnoreLocalFileHeader(true)
                    .get();
        } catch (IOException | IllegalArgumentException e) {
            throw new UsageException(
                    "this is a workbook or a zip archive that is truncated or corrupt: get the file again");
        }
        Collections.list(zip.getEntries()).forEach(entry -> parts.put(resolve("", entry.getName()), entry));
    }

    /** Loads the whole file into memory, and parses its list of sheets. */
    public static Workbook open(InputStream in, Limits limits) throws IOException {
        byte[] file = in.readNBytes((int) limits.memory + 1);
        limits.checkMemory(file.length);
        Workbook workbook = new Workbook(file, limits);
        workbook.readMain();
        return workbook;
    }

    private void readMain() {
        if (parts.containsKey(ROOT_RELATIONSHIPS)) {
            parse(ROOT_RELATIONSHIPS, xml -> {
                if (xml.attribute("Type").endsWith("/officeDocument")) {
                    main = resolve("", xml.attribute("Target"));
                }
            });
        } else if (!parts.containsKey(main)) {
            throw parts.containsKey("mimetype")
                    ? otherOfficeFile()
                    : parts.containsKey("[Content_Types].xml")
                            ? corrupt(ROOT_RELATIONSHIPS, "it is missing")
                            : new UsageException("this is a zip archive: unpack it, then import the files in it");
        }
        String relationships = folder() + "_rels/" + main.substring(folder().length()) + ".rels";
        if (!main.endsWith(".bin")) {
            if (parts.containsKey(relationships)) {
                parse(relationships, this::readRelationship);
            }
            parse(main, this::readDeclaration);
        }
        if (!isWorkbook) {
            throw otherOfficeFile();
        }
        if (!parts.containsKey(relationships)) {
            throw corrupt(relationships, "it is missing");
        }
    }

    private static UsageException otherOfficeFile() {
        return new UsageException(
                "this is an office file such as .ods or .xlsb: open it and save it as .xlsx or CSV, then import that");
    }

    private String folder() {
        return main.substring(0, main.lastIndexOf('/') + 1);
    }

    /**
     * Resolves a path against a folder of the archive, and returns the normalised entry name. Backslashes count as
     * separators, because some programs write them.
     */
    private static String resolve(String folder, String path) {
        Deque<String> names = new ArrayDeque<>();
        for (String name : (path.matches("[/\\\\].*") ? path : folder + path).split("[/\\\\]", -1)) {
            if (name.equals("..")) {
                names.pollLast();
            } else if (!name.isEmpty() && !name.equals(".")) {
                names.add(name);
            }
        }
        return String.join("/", names);
    }

    /**
     * Returns an upper bound, in bytes, on the heap needed to parse the zip archive's central directory. The zip
     * library may allocate an object for every 4 bytes of an entry's extra fields.
     */
    private static long directoryMemory(byte[] file) {
        long bytes = 0;
        for (int i = 0; i + 34 < file.length; i++) {
            if (file[i] == 'P' && file[i + 1] == 'K' && file[i + 2] == 1 && file[i + 3] == 2) {
                bytes += ENTRY_BYTES + 3L * (length(file, i + 28) + length(file, i + 32)) + 64L * length(file, i + 30);
            }
        }
        return bytes;
    }

    private static int length(byte[] file, int at) {
        return (file[at] & 0xff) | (file[at + 1] & 0xff) << 8;
    }

    private void accountMemory(long bytes) {
        memory += bytes;
        limits.checkMemory(memory);
    }

    private String accountString(String text) {
        accountMemory(STRING_BYTES + 2L * text.length());
        return text;
    }

    /**
     * Parses one XML file of the archive, passes each element to the reader, and verifies the file's CRC. To guard
     * against zip bombs, the file is inflated only up to its declared size.
     */
    private void parse(String name, ElementReader reader) {
        ZipArchiveEntry entry = parts.get(name);
        if (entry == null
                || (entry.getMethod() != ZipArchiveEntry.DEFLATED && entry.getMethod() != ZipArchiveEntry.STORED)) {
            throw corrupt(name, "it is missing, or compressed by an unknown method");
        }
        inflated += Math.min(entry.getSize(), limits.inflated + 1);
        limits.check(inflated, limits.inflated, "inflates to more than %s");
        try (CheckedInputStream in = new CheckedInputStream(
                BoundedInputStream.builder()
                        .setInputStream(zip.getInputStream(entry))
                        .setMaxCount(entry.getSize())
                        .get(),
                new CRC32())) {
            for (XmlPart xml = new XmlPart(in); xml.nextIn(0); ) {
                reader.read(xml);
            }
            XmlPart.require(in.getChecksum().getValue() == entry.getCrc(), "its checksum is wrong");
        } catch (NumberFormatException e) {
            throw corrupt(name, "a number is malformed");
        } catch (IOException | XMLStreamException | IllegalArgumentException | MissingResourceException e) {
            // The JDK throws MissingResourceException for some DTD errors, because it lacks their messages.
            throw corrupt(name, String.valueOf(e.getMessage()).replace('\n', ' '));
        }
    }

    private static UsageException corrupt(String part, String problem) {
        return new UsageException("the workbook is corrupt in " + part + " (" + problem
                + "): get the file again, or open it and save it");
    }

    private void readRelationship(XmlPart xml) {
        String type = xml.attribute("Type");
        String part = resolve(folder(), xml.attribute("Target"));
        if (type.endsWith("/worksheet")) {
            accountMemory(ENTRY_BYTES);
            byId.put(accountString(xml.attribute("Id")), accountString(part));
        } else if (type.endsWith("/sharedStrings") && parts.containsKey(part)) {
            stringsPart = part;
        } else if (type.endsWith("/styles")) {
            stylesPart = part;
        }
    }

    private void readDeclaration(XmlPart xml) {
        isWorkbook |= xml.is("workbook");
        uncalculated |= xml.is("calcPr")
                && (xml.attribute("fullCalcOnLoad").matches("1|true")
                        || xml.attribute("calcCompleted").matches("0|false")
                        || (xml.attribute("calcMode").equals("manual")
                                && xml.attribute("calcOnSave").matches("0|false")));
        from1904 |= xml.is("workbookPr") && xml.attribute("date1904").matches("1|true");
        String part = xml.is("sheet") ? byId.remove(xml.attribute("id")) : null;
        if (part != null) {
            String name = xml.attribute("name");
            XmlPart.require(name.length() <= SHEET_NAME_LENGTH_MAX, "the name of a sheet is too long");
            byName.put(name, part);
            if (!xml.attribute("state").matches("hidden|veryHidden")) {
                visible.add(name);
            }
        }
    }

    /** Returns the names of the sheets that are not hidden. */
    public List<String> sheets() {
        return List.copyOf(visible);
    }

    /**
     * Reads one sheet. This method may be called only once.
     *
     * @param wanted the sheet's name, or its 1-based position among the visible sheets; null if there is only one
     *     visible sheet
     */
    public Sheet read(@Nullable String wanted) throws IOException {
        Map.Entry<String, String> chosen = choose(wanted);
        if (stringsPart != null) {
            parse(stringsPart, xml -> {
                if (xml.is("si")) {
                    strings.add(accountString(xml.richText()));
                }
            });
        }
        if (stylesPart != null) {
            parse(stylesPart, this::readStyles);
        }
        Sheet sheet = new Sheet(chosen.getKey(), limits);
        try {
            parse(chosen.getValue(), xml -> {
                if (xml.is("sheetData")) {
                    readRows(xml, sheet);
                } else if (xml.is("col") && isHidden(xml)) {
                    sheet.hideColumns(number(xml.attribute("min"), 0), number(xml.attribute("max"), 0));
                } else if (xml.is("sheetCalcPr")
                        && xml.attribute("fullCalcOnLoad").matches("1|true")
                        && hasFormulas
                        && !uncalculated) {
                    throw uncalculatedSheet(); // This flag follows the cells, so they are already read.
                }
            });
        } finally {
            sheet.finish();
        }
        if (sheet.isEmpty()) {
            throw new UsageException("sheet '" + sheet.name() + "' is empty");
        }
        return sheet;
    }

    private static UsageException uncalculatedSheet() {
        return new UsageException(
                "the formulas of the sheet were not calculated, and nothing was written: " + RECALCULATE);
    }

    private Map.Entry<String, String> choose(@Nullable String wanted) {
        String name = wanted == null && visible.size() == 1 ? visible.get(0) : wanted;
        for (int i = 0; i < visible.size() && !byName.containsKey(name); i++) {
            name = Integer.toString(i + 1).equals(wanted) ? visible.get(i) : name;
        }
        for (Map.Entry<String, String> sheet : byName.entrySet()) {
            if (sheet.getKey().equalsIgnoreCase(name)) {
                return sheet;
            }
        }
        throw new UsageException("the workbook has "
                + (wanted == null ? visible.size() + " sheets" : "no sheet '" + wanted + "'")
                + (visible.isEmpty() ? "" : "; choose one with --sheet: '" + String.join("', '", visible) + "'"));
    }

    private void readStyles(XmlPart xml) throws XMLStreamException {
        if (!xml.is("numFmts") && !xml.is("cellXfs")) {
            return;
        }
        for (int list = xml.depth(); xml.nextIn(list); ) {
            int id = number(xml.attribute("numFmtId"), 0);
            accountMemory(2 * STRING_BYTES);
            if (xml.is("numFmt")) {
                accountMemory(ENTRY_BYTES);
                formats.put(id, CellFormat.of(accountString(xml.attribute("formatCode"))));
            } else if (xml.is("xf")) {
                styles.add(formats.computeIfAbsent(id, CellFormat::builtIn));
            }
        }
    }

    private static int number(String text, int ifEmpty) {
        return text.isEmpty() ? ifEmpty : Integer.parseInt(text.strip());
    }

    /**
     * Reads the cells of a {@code sheetData} element into the sheet. A row or cell without an explicit address directly
     * follows the previous one.
     */
    private void readRows(XmlPart xml, Sheet sheet) throws IOException, XMLStreamException {
        int row = 0;
        int column = -1;
        boolean hidden = false;
        for (int data = xml.depth(); xml.nextIn(data); ) {
            if (xml.is("row")) {
                row = number(xml.attribute("r"), row + 1);
                column = -1;
                hidden = isHidden(xml);
            } else if (xml.is("c")) {
                column = xml.attribute("r").isEmpty() ? column + 1 : column(xml.attribute("r"));
                Sheet.Cell cell = readCell(xml);
                if (!cell.text().isEmpty()) {
                    sheet.add(row, column, cell);
                    if (hidden) {
                        sheet.hideRow();
                    }
                }
            }
        }
    }

    private static boolean isHidden(XmlPart xml) {
        String hidden = xml.attribute("hidden");
        return hidden.equals("1") || hidden.equals("true");
    }

    private static int column(String address) {
        Matcher parts = ADDRESS.matcher(address);
        XmlPart.require(parts.matches(), "a cell is outside of the sheet");
        return parts.group(1).chars().reduce(0, (column, letter) -> 26 * column + letter - 'A' + 1) - 1;
    }

    private Sheet.Cell readCell(XmlPart xml) throws XMLStreamException {
        String type = xml.attribute("t");
        int style = number(xml.attribute("s"), 0);
        CellFormat format = style == 0 && styles.isEmpty() ? CellFormat.GENERAL : element(styles, style);
        String value = null;
        String formula = null;
        boolean fillsOthers = false;
        for (int cell = xml.depth(); xml.nextIn(cell); ) {
            if (xml.is("f")) {
                fillsOthers = xml.attribute("t").matches("array|dataTable")
                        && xml.attribute("ref").contains(":");
                hasFormulas = true;
                formula = xml.text();
            } else if (xml.is("v") || xml.is("is")) {
                value = xml.is("v") ? xml.text() : xml.richText();
            }
        }
        if (value == null || (value.isEmpty() && !type.equals("str")) || (formula != null && uncalculated)) {
            if (fillsOthers) {
                throw uncalculatedSheet(); // The formula's other result cells would look like plain cells.
            }
            return formula == null
                    ? new Sheet.Cell(CellKind.EMPTY, "")
                    : new Sheet.Cell(CellKind.UNCALCULATED, "=" + formula);
        }
        return switch (type) {
            case "", "n" -> format.convert(value, from1904);
            case "d" -> format.date(value);
            case "s" -> new Sheet.Cell(CellKind.TEXT, element(strings, number(value, 0)));
            case "b" -> new Sheet.Cell(CellKind.BOOLEAN, Boolean.toString(value.matches("1|true")));
            case "e" -> new Sheet.Cell(CellKind.ERROR, value);
            default -> new Sheet.Cell(CellKind.TEXT, value);
        };
    }

    private static <T> T element(List<T> list, int index) {
        XmlPart.require(index >= 0 && index < list.size(), "a cell names a string or a style that does not exist");
        return list.get(index);
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }
}
