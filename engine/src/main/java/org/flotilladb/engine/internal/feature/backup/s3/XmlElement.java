package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Node;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** An element of a response. A missing element has no name, text or children. Used by one thread. */
record XmlElement(@Nullable Node node) {

    /** Returns the root, which is missing unless the document is well-formed and has no DOCTYPE. */
    static XmlElement parse(String text) {
        try {
            DocumentBuilderFactory factory = DocumentBuilderFactory.newDefaultNSInstance();
            factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
            DocumentBuilder builder = factory.newDocumentBuilder();
            // Otherwise the parser prints to standard error.
            builder.setErrorHandler(new DefaultHandler());
            // Servers send blanks while they complete an upload, some even before the XML declaration.
            InputStream in = new ByteArrayInputStream(text.strip().getBytes(UTF_8));
            return new XmlElement(builder.parse(in).getDocumentElement());
        } catch (IOException | SAXException | ParserConfigurationException e) {
            return new XmlElement(null);
        }
    }

    boolean is(String name) {
        return node != null && name.equals(node.getLocalName());
    }

    List<XmlElement> children(String name) {
        return Stream.iterate(node == null ? null : node.getFirstChild(), Objects::nonNull, Node::getNextSibling)
                .map(XmlElement::new)
                .filter(child -> child.is(name))
                .toList();
    }

    XmlElement child(String name) {
        return children(name).stream().findFirst().orElse(new XmlElement(null));
    }

    String text(String name) {
        Node child = child(name).node();
        return child == null ? "" : child.getTextContent();
    }
}
