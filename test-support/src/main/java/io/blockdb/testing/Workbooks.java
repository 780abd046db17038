package io.blockdb.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** Makes Excel workbooks from pieces of XML. */
public final class Workbooks {
    private static final String RELATIONSHIP =
            "<Relationship Id='%s' Type='http://schemas.openxmlformats.org/officeDocument/2006/relationships/%s' Target='%1$s.xml'/>";

    private Workbooks() {}

    /** A cell with a text. */
    public static String text(String text) {
        return "<c t='inlineStr'><is><t>" + text + "</t></is></c>";
    }

    /** A cell with a number. Style 0 is General, and style n has the n-th format. */
    public static String number(String number, int style) {
        return "<c s='" + style + "'><v>" + number + "</v></c>";
    }

    public static String row(String... cells) {
        return "<row>" + String.join("", cells) + "</row>";
    }

    /**
     * A workbook with the sheets S1, S2 and so on.
     *
     * @param strings the elements of the shared strings
     * @param formats the codes of number formats
     * @param sheets the rows of each
     */
    public static byte[] of(String strings, List<String> formats, String... sheets) throws IOException {
        StringBuilder codes = new StringBuilder();
        StringBuilder styles = new StringBuilder("<xf numFmtId='0'/>");
        for (int i = 0; i < formats.size(); i++) {
            codes.append("<numFmt numFmtId='%d' formatCode='%s'/>".formatted(164 + i, formats.get(i)));
            styles.append("<xf numFmtId='%d'/>".formatted(164 + i));
        }
        StringBuilder names = new StringBuilder();
        StringBuilder parts = new StringBuilder(
                RELATIONSHIP.formatted("strings", "sharedStrings") + RELATIONSHIP.formatted("styles", "styles"));
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(file)) {
            for (int i = 1; i <= sheets.length; i++) {
                names.append("<sheet name='S%d' r:id='s%1$d'/>".formatted(i));
                parts.append(RELATIONSHIP.formatted("s" + i, "worksheet"));
                add(zip, "s" + i + ".xml", "<worksheet><sheetData>" + sheets[i - 1] + "</sheetData></worksheet>");
            }
            add(zip, "strings.xml", "\ufeff<?xml version='1.0' encoding='UTF-8'?><sst>" + strings + "</sst>");
            add(
                    zip,
                    "styles.xml",
                    "<styleSheet><numFmts>" + codes + "</numFmts><cellXfs>" + styles + "</cellXfs></styleSheet>");
            add(zip, "workbook.xml", "<workbook xmlns:r='relationships'><sheets>" + names + "</sheets></workbook>");
            add(zip, "_rels/workbook.xml.rels", "<Relationships>" + parts + "</Relationships>");
        }
        return file.toByteArray();
    }

    /** A workbook whose parts have other names and other XML. It also gets further parts, by their names. */
    public static byte[] edited(
            byte[] workbook, UnaryOperator<String> names, UnaryOperator<String> xml, Map<String, String> added)
            throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        try (ZipInputStream in = new ZipInputStream(new ByteArrayInputStream(workbook));
                ZipOutputStream out = new ZipOutputStream(file)) {
            for (ZipEntry part; (part = in.getNextEntry()) != null; ) {
                out.putNextEntry(new ZipEntry(names.apply(part.getName())));
                out.write(xml.apply(new String(in.readAllBytes(), UTF_8)).getBytes(UTF_8));
            }
            for (Map.Entry<String, String> part : added.entrySet()) {
                out.putNextEntry(new ZipEntry(part.getKey()));
                out.write(part.getValue().getBytes(UTF_8));
            }
        }
        return file.toByteArray();
    }

    private static void add(ZipOutputStream zip, String name, String xml) throws IOException {
        zip.putNextEntry(new ZipEntry("xl/" + name));
        zip.write(xml.getBytes(UTF_8));
    }
}
