package io.blockdb.bucket;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** An element of an answer of S3. */
record XmlElement(String name, StringBuilder content, List<XmlElement> children) {
    /** Reads no document type and no other file. */
    static XmlElement parse(byte[] document, String root) throws IOException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        Deque<XmlElement> open = new ArrayDeque<>(List.of(new XmlElement("", new StringBuilder(), new ArrayList<>())));
        try {
            XMLStreamReader reader = factory.createXMLStreamReader(new ByteArrayInputStream(document));
            while (reader.hasNext()) {
                int event = reader.next();
                if (event == XMLStreamConstants.START_ELEMENT) {
                    XmlElement element = new XmlElement(reader.getLocalName(), new StringBuilder(), new ArrayList<>());
                    open.element().children.add(element);
                    open.push(element);
                } else if (event == XMLStreamConstants.END_ELEMENT) {
                    open.pop();
                } else if (event == XMLStreamConstants.CHARACTERS || event == XMLStreamConstants.CDATA) {
                    open.element().content.append(reader.getText());
                }
            }
        } catch (XMLStreamException malformed) {
            throw new IOException("expected an answer of S3, found no XML. Check the endpoint", malformed);
        }
        return open.element().all(root).stream()
                .findFirst()
                .orElseThrow(() -> new IOException("expected the element " + root + " of S3. Check the endpoint"));
    }

    List<XmlElement> all(String child) {
        return children.stream().filter(element -> element.name.equals(child)).toList();
    }

    /** The text of the first such child, or the empty text. */
    String text(String child) {
        List<XmlElement> found = all(child);
        return found.isEmpty() ? "" : found.get(0).content.toString();
    }
}
