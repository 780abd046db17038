package io.blockdb.imports.xlsx;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * A pull parser for one XML file of a workbook. It bounds everything that the underlying parser keeps in memory: the
 * token length, the nesting depth and the number of distinct names.
 *
 * <p>Not thread-safe.
 */
final class XmlPart {
    private static final int TOKEN_LENGTH_MAX = 512 << 10;
    private static final int DEPTH_MAX = 64;
    private static final int NAMES_MAX = 1000;

    /**
     * Matches the escape sequence, such as {@code _x000B_}, with which a workbook encodes a character that XML forbids.
     */
    private static final Pattern ESCAPE = Pattern.compile("_x(\\p{XDigit}{4})_");

    private final XMLStreamReader xml;
    private final Set<String> names = new HashSet<>();
    private int depth;
    private int tokenLength;

    XmlPart(InputStream in) throws XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
        // Disable the JDK's entity limits. Without a DTD, they would only count harmless escapes such as &amp;.
        factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
        factory.setProperty("jdk.xml.totalEntitySizeLimit", "0");
        this.xml = factory.createXMLStreamReader(new LimitedReader(new InputStreamReader(in, UTF_8.newDecoder())));
    }

    /** A reader that fails if one XML token exceeds the maximum length, and that removes a leading byte-order mark. */
    private final class LimitedReader extends FilterReader {
        private boolean begun;

        LimitedReader(Reader in) {
            super(in);
        }

        @Override
        public int read(char[] text, int offset, int length) throws IOException {
            int read = in.read(text, offset, length);
            if (!begun && read > 0 && text[offset] == '\ufeff') {
                System.arraycopy(text, offset + 1, text, offset, --read);
            }
            begun = true;
            tokenLength += read;
            require(tokenLength <= TOKEN_LENGTH_MAX, "an XML tag is too long");
            return read;
        }
    }

    /**
     * Checks a condition that holds in any valid workbook.
     *
     * @throws IllegalArgumentException with {@code problem} as its message, if the condition is false
     */
    static void require(boolean valid, String problem) {
        if (!valid) {
            throw new IllegalArgumentException(problem);
        }
    }

    private void advance() throws XMLStreamException {
        tokenLength = 0;
        if (xml.next() == XMLStreamReader.PROCESSING_INSTRUCTION) {
            names.add(xml.getPITarget());
        } else if (xml.isStartElement()) {
            depth++;
            names.add(xml.getLocalName());
            for (int i = 0; i < xml.getAttributeCount(); i++) {
                names.add(xml.getAttributePrefix(i) + ":" + xml.getAttributeLocalName(i));
            }
        } else if (xml.isEndElement()) {
            depth--;
        }
        require(xml.getEventType() != XMLStreamReader.DTD, "its XML has a DTD");
        require(depth <= DEPTH_MAX && names.size() <= NAMES_MAX, "its XML is too deep or has too many names");
    }

    /** Returns the current nesting depth, which is 1 at the root element. */
    int depth() {
        return depth;
    }

    /**
     * Advances to the next descendant of the open element at depth {@code parent}, where 0 means the whole file.
     * Returns false at the end of that element.
     */
    boolean nextIn(int parent) throws XMLStreamException {
        while (xml.hasNext() && depth >= parent) {
            advance();
            if (xml.isStartElement()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the current element has the given name, ignoring any namespace prefix. */
    boolean is(String name) {
        String found = xml.getLocalName();
        return found.substring(found.indexOf(':') + 1).equals(name);
    }

    /**
     * Returns the value of an attribute of the current element, ignoring any namespace prefix, or an empty string if
     * the attribute is missing.
     */
    String attribute(String name) {
        for (int i = 0; i < xml.getAttributeCount(); i++) {
            if (xml.getAttributeLocalName(i).equals(name) && !"xmlns".equals(xml.getAttributePrefix(i))) {
                return xml.getAttributeValue(i);
            }
        }
        return "";
    }

    /** Consumes the current element, and returns its text with escape sequences decoded. */
    String text() throws XMLStreamException {
        StringBuilder text = new StringBuilder();
        for (int own = depth; depth >= own; advance()) {
            append(text, xml.isCharacters() ? xml.getText() : "");
        }
        return ESCAPE.matcher(text)
                .replaceAll(
                        escape -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(escape.group(1), 16))));
    }

    /**
     * Consumes a rich text element, and returns the concatenated text of its formatting runs. Phonetic hints are
     * omitted.
     */
    String richText() throws XMLStreamException {
        StringBuilder text = new StringBuilder();
        for (int own = depth; nextIn(own); ) {
            if (is("t")) {
                append(text, text());
            } else if (is("rPh")) {
                text();
            }
        }
        return text.toString();
    }

    private static void append(StringBuilder text, String more) {
        require(text.append(more).length() <= TOKEN_LENGTH_MAX, "a cell is too long");
    }
}
