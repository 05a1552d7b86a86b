package vmft.cli.disk;

import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NamedNodeMap;
import org.w3c.dom.Node;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** An element of hostile XML. Names are without their prefixes, which writers use carelessly. */
record Xml(Element element) {
  /**
   * Returns the root. A document type is refused, so the text can name no other file.
   *
   * @throws IllegalArgumentException with one line for the operator
   */
  static Xml parse(String text) {
    try {
      DocumentBuilderFactory factory = DocumentBuilderFactory.newDefaultInstance();
      factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
      DocumentBuilder builder = factory.newDocumentBuilder();
      builder.setErrorHandler(new DefaultHandler()); // or else it prints them
      return new Xml(builder.parse(new InputSource(new StringReader(text))).getDocumentElement());
    } catch (SAXException | IOException | ParserConfigurationException e) {
      throw new IllegalArgumentException("expected XML: " + e.getMessage(), e);
    }
  }

  String name() {
    return nameOf(element);
  }

  private static String nameOf(Node node) {
    return node.getNodeName().replaceFirst(".*:", "");
  }

  List<Xml> children() {
    return Stream.iterate(element.getFirstChild(), it -> it != null, Node::getNextSibling)
        .filter(Element.class::isInstance)
        .map(it -> new Xml((Element) it))
        .toList();
  }

  /** Returns the elements at a path such as {@code devices/disk}, whose steps are patterns. */
  List<Xml> all(String path) {
    String[] steps = path.split("/", 2);
    List<Xml> found = children().stream().filter(it -> it.name().matches(steps[0])).toList();
    return steps.length == 1
        ? found
        : found.stream().flatMap(it -> it.all(steps[1]).stream()).toList();
  }

  Optional<Xml> first(String path) {
    return all(path).stream().findFirst();
  }

  /** Returns the text of the first element at a path; empty if there is none. */
  String text(String path) {
    return first(path).map(it -> it.element.getTextContent().strip()).orElse("");
  }

  /** Returns the value of an attribute; empty if there is none. */
  String attribute(String name) {
    NamedNodeMap all = element.getAttributes();
    return IntStream.range(0, all.getLength())
        .mapToObj(all::item)
        .filter(it -> nameOf(it).matches(name))
        .map(it -> it.getNodeValue().strip())
        .findFirst()
        .orElse("");
  }

  String attribute(String path, String name) {
    return first(path).map(it -> it.attribute(name)).orElse("");
  }

  /** Returns a text that is not empty. */
  static Optional<String> given(String text) {
    return Optional.of(text).filter(it -> !it.isEmpty());
  }
}
