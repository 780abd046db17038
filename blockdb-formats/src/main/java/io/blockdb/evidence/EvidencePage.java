package io.blockdb.evidence;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * The HTML page that surrounds the data of an evidence file, with an embedded checker. The page is identical in all
 * files of a release, so its hash reveals whether it was modified.
 *
 * <p>Threading: thread-safe.
 */
public final class EvidencePage {
    /** The maximum size of an evidence file in bytes: its data, its page, and whatever a mail program may add. */
    public static final int FILE_BYTES_MAX = EvidenceWriter.BYTES_MAX + (2 << 20);

    private static final String OPENING = "<script id=\"evidence\" type=\"application/x-ndjson\">\n";
    private static final String CLOSING = "</script>";

    /**
     * The SHA-256 hashes of the pages of earlier releases, oldest first. Each part of a file states the hash of its
     * page in its first line.
     */
    private static final List<String> RELEASED = List.of(
            "053e5d655c4a74de5c27ed9a95d125453ba64dbddc91a2eb35db10d2d0ec097b", // 0.1.0
            "30f7dc913a460692ab94d9f10c6f8f020ddd392a9adb3b8b51b19f9ef8dbcb3e", // 0.2.0
            "6d16bbb5a8bfcca778fbb4dbb74e2f6c444abb9f458a15b21b837b02ba2cfaa8", // 0.3.0
            "bedaffbb42be7926d60cdc4ab3629d0850eb659d59e361a37eacf0f91739deb7", // 0.4.0
            "13bc5ef46fa9e9dbc6654ad96175daf43a376d4033dccccb346bb2b34efbdbcb", // 0.5.0
            "04860be7ac976b44152ce049dcc7190e56f58847dd14f16e7f9aa313a309d508"); // 0.6.0

    private final byte[] before;
    private final byte[] after;
    private final Hash hash;

    /**
     * An evidence file split into its data and the hash of its page. Neither is verified yet.
     *
     * @param data the JSON lines of the data block
     * @param page the hash of the file without that data
     */
    public record ParsedPage(String data, Hash page) {}

    private static final class InstanceHolder {
        static final EvidencePage PAGE = new EvidencePage();
    }

    private EvidencePage() {
        String page = SelfContainedPage.of(
                        SelfContainedPage.OWN + "page.html",
                        List.of(SelfContainedPage.OWN + "page.css", SelfContainedPage.OWN + "report.css"),
                        SelfContainedPage.OWN + "page.js")
                .html();
        int data = page.indexOf(OPENING) + OPENING.length();
        this.before = page.substring(0, data).getBytes(UTF_8);
        this.after = page.substring(data).getBytes(UTF_8);
        this.hash = Hash.of(EvidenceLineBuffer.sha256().digest(page.getBytes(UTF_8)));
    }

    /** Returns the page that this release writes. */
    public static EvidencePage current() {
        return InstanceHolder.PAGE;
    }

    /** Returns the hashes of the pages of this release and all earlier ones. */
    public static List<Hash> known() {
        return Stream.concat(
                        RELEASED.stream().map(hex -> Hash.of(HexFormat.of().parseHex(hex))),
                        Stream.of(current().hash()))
                .distinct()
                .toList();
    }

    /**
     * Returns whether a page hash belongs to this or an earlier release. Any other page could show anything in a
     * browser, regardless of the data.
     */
    public static boolean isKnown(Hash page) {
        return known().contains(page);
    }

    /** Returns the SHA-256 of the page with an empty data block. */
    public Hash hash() {
        return hash;
    }

    /** Returns the complete HTML file, with the given parts as its data block. */
    public byte[] around(List<byte[]> parts) {
        ByteBuffer file = ByteBuffer.allocate(
                before.length + parts.stream().mapToInt(part -> part.length).sum() + after.length);
        file.put(before);
        parts.forEach(file::put);
        return file.put(after).array();
    }

    /**
     * Splits an evidence file into its data and its page hash, without parsing HTML. Like a browser, it ignores a
     * byte-order mark and treats CRLF as LF.
     *
     * @throws MalformedException if the file is not an evidence file, or is truncated before the end of its data
     * @throws ProofException if the file has two data blocks
     */
    public static ParsedPage open(byte[] file) throws MalformedException, ProofException {
        String text = new String(file, ISO_8859_1).replace("\r\n", "\n");
        int opening = text.indexOf(OPENING);
        int end = opening < 0 ? -1 : text.indexOf(CLOSING, opening);
        if (end < 0) {
            throw new MalformedException("it has no whole data block");
        }
        int data = opening + OPENING.length();
        EvidencePartChecker.require(text.indexOf(OPENING, data) < 0, "the file has two data blocks");
        int mark = text.startsWith("\u00ef\u00bb\u00bf") ? 3 : 0;
        byte[] page = (text.substring(mark, data) + text.substring(end)).getBytes(ISO_8859_1);
        return new ParsedPage(
                text.substring(data, end), Hash.of(EvidenceLineBuffer.sha256().digest(page)));
    }
}
