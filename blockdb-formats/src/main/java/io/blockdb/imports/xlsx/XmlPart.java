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
 * One XML file of a workbook, element by element. It limits all that the parser keeps: a token, the depth and the
 * names.
 *
 * <p>Threading: one thread at a time.
 */
final class XmlPart {
    private static final int TOKEN_LENGTH_MAX = 512 << 10;
    private static final int DEPTH_MAX = 64;
    private static final int NAMES_MAX = 1000;

    /** How a workbook writes a character that XML forbids. */
    private static final Pattern ESCAPE = Pattern.compile("_x(\\p{XDigit}{4})_");

    private final XMLStreamReader xml;
    private final Set<String> names = new HashSet<>();
    private int depth;
    private int tokenLength;

    XmlPart(InputStream in) throws XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_NAMESPACE_AWARE, false);
        // Without a DTD these limits would only count each &amp; of the cells.
        factory.setProperty("jdk.xml.maxGeneralEntitySizeLimit", "0");
        factory.setProperty("jdk.xml.totalEntitySizeLimit", "0");
        this.xml = factory.createXMLStreamReader(new LimitedReader(new InputStreamReader(in, UTF_8.newDecoder())));
    }

    /** Ends a token that is too long, and drops a byte-order mark. */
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

    /** @throws IllegalArgumentException with the problem, unless the workbook is valid */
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

    /** The number of open elements. */
    int depth() {
        return depth;
    }

    /** Goes to the next element inside the one that has this depth; false at the end of that. 0 is the whole file. */
    boolean nextIn(int parent) throws XMLStreamException {
        while (xml.hasNext() && depth >= parent) {
            advance();
            if (xml.isStartElement()) {
                return true;
            }
        }
        return false;
    }

    /** Whether the element has this name, with any prefix. */
    boolean is(String name) {
        String found = xml.getLocalName();
        return found.substring(found.indexOf(':') + 1).equals(name);
    }

    /** An attribute with any prefix; empty if it is missing. */
    String attribute(String name) {
        for (int i = 0; i < xml.getAttributeCount(); i++) {
            if (xml.getAttributeLocalName(i).equals(name) && !"xmlns".equals(xml.getAttributePrefix(i))) {
                return xml.getAttributeValue(i);
            }
        }
        return "";
    }

    /** Reads the text of the element. */
    String text() throws XMLStreamException {
        StringBuilder text = new StringBuilder();
        for (int own = depth; depth >= own; advance()) {
            append(text, xml.isCharacters() ? xml.getText() : "");
        }
        return ESCAPE.matcher(text)
                .replaceAll(
                        escape -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(escape.group(1), 16))));
    }

    /** Reads a string that may have parts in several fonts. It leaves out the hints for pronunciation. */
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
