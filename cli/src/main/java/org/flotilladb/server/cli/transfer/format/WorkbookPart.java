package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Streams one XML file of a workbook. It ignores namespaces, in which strict and transitional workbooks differ. Closing the archive closes it.
 * Used by one thread at a time.
 */
final class WorkbookPart {
    private final ZipEntry entry;
    private final CheckedInputStream bytes;
    private final XMLStreamReader xml;

    /** The number of open elements. */
    private int depth;

    /** Begins at the root element, whose depth is 1. */
    WorkbookPart(ZipFile zip, ZipEntry entry) throws IOException, XMLStreamException {
        XMLInputFactory factory = XMLInputFactory.newFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        this.entry = entry;
        this.bytes = new CheckedInputStream(zip.getInputStream(entry), new CRC32());
        this.xml = factory.createXMLStreamReader(bytes);
        while (depth == 0) {
            advance();
        }
    }

    int depth() {
        return depth;
    }

    String name() {
        return xml.getLocalName();
    }

    /** Moves to the next child of the open element at a depth. Returns false at the end of that element. */
    boolean nextChild(int parentDepth) throws XMLStreamException {
        while (depth >= parentDepth) {
            if (advance() && depth == parentDepth + 1) {
                return true;
            }
        }
        if (depth == 0) {
            while (xml.hasNext()) {
                xml.next();
            }
            if (bytes.getChecksum().getValue() != entry.getCrc()) {
                throw new XMLStreamException(entry.getName() + " has a wrong checksum");
            }
        }
        return false;
    }

    boolean nextChild(int parentDepth, String name) throws XMLStreamException {
        while (nextChild(parentDepth)) {
            if (name().equals(name)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether an element begins. The fallback for an extension counts as content of the element around it. */
    private boolean advance() throws XMLStreamException {
        xml.next();
        if (!xml.hasName() || name().equals("AlternateContent") || name().equals("Fallback")) {
            return false;
        }
        depth += xml.isStartElement() ? 1 : -1;
        return xml.isStartElement();
    }

    String attribute(String name, String absent) {
        for (int i = 0; i < xml.getAttributeCount(); i++) {
            if (xml.getAttributeLocalName(i).equals(name)) {
                return xml.getAttributeValue(i);
            }
        }
        return absent;
    }

    int number(String attribute) {
        String digits = attribute(attribute, "").strip();
        return digits.isEmpty() ? 0 : Integer.parseInt(digits);
    }

    /** Reads a value, or a text with all its runs but without its phonetic guides. */
    String text() throws XMLStreamException {
        StringBuilder text = new StringBuilder();
        boolean isValue = name().equals("v");
        for (int own = depth; depth >= own; ) {
            if (advance() && (name().equals("rPh") || name().equals("Choice"))) {
                nextChild(depth, "");
            } else if (xml.hasName()) {
                isValue = xml.isStartElement() && name().equals("t");
            } else if (isValue && (xml.isCharacters() || xml.getEventType() == XMLStreamReader.CDATA)) {
                text.append(xml.getText());
            }
            if (text.length() > SourceRow.MAX_HEAP_CHARS) {
                throw new XMLStreamException("a string has more than " + SourceRow.MAX_HEAP_CHARS + " characters");
            }
        }
        return text.isEmpty() ? "" : text.toString();
    }
}
