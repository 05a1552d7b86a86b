package vmft.demo.hosts;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.List;
import vmft.demo.linux.GuestConnection;
import vmft.json.Json;

/** One HTTP connection to {@code examples/shop}. */
final class ShopConnection extends GuestConnection {
  private static final int PORT = 8080;

  /** A row of the shop's database. */
  record Order(long id, String item) {}

  ShopConnection(String host, Duration timeout) throws IOException {
    super(new InetSocketAddress(host, PORT), timeout);
  }

  /** Places an order, and returns the shop's confirmation. */
  Order order(String item) throws IOException {
    Order order = Json.MAPPER.readValue(http("POST /orders", item, 201), Order.class);
    if (!item.equals(order.item())) {
      throw new ProtocolException("ordered " + item + ", but the shop confirmed " + order.item());
    }
    return order;
  }

  List<Order> list() throws IOException {
    return List.of(Json.MAPPER.readValue(http("GET /orders", "", 200), Order[].class));
  }

  @Override
  protected void request() throws IOException {
    list();
  }
}
