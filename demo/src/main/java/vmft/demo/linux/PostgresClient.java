package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Properties;

/**
 * One connection to PostgreSQL as its superuser, whom the server must trust. It uses pgjdbc without
 * a pool, so a connection that breaks stays broken.
 */
public final class PostgresClient extends GuestClient {
  private final Connection connection;

  /**
   * @param timeout for the connection, and for each answer; rounded up to seconds
   */
  public PostgresClient(InetSocketAddress address, Duration timeout) throws IOException {
    String seconds = Long.toString(timeout.plusMillis(999).toSeconds());
    Properties settings = new Properties();
    settings.setProperty("user", "postgres");
    settings.setProperty("connectTimeout", seconds);
    settings.setProperty("socketTimeout", seconds);
    // A request for encryption has a short timeout of its own, after which pgjdbc connects again.
    settings.setProperty("sslmode", "disable");
    settings.setProperty("gssEncMode", "disable");
    // Statements go to the server as they are written.
    settings.setProperty("preferQueryMode", "simple");
    settings.setProperty("maxResultBuffer", "1M");
    String host = address.getHostString();
    String url =
        "jdbc:postgresql://%s:%d/postgres"
            .formatted(host.contains(":") ? "[" + host + "]" : host, address.getPort());
    try {
      connection = DriverManager.getConnection(url, settings);
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  @Override
  protected void request() throws IOException {
    query("select 1");
  }

  /**
   * Runs statements.
   *
   * @return the first column of every row
   */
  public List<String> query(String statements) throws IOException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false);
      for (boolean hasRows = statement.execute(statements);
          hasRows || statement.getUpdateCount() >= 0;
          hasRows = statement.getMoreResults()) {
        ResultSet result = statement.getResultSet();
        while (hasRows && result.next()) {
          rows.add(Objects.requireNonNullElse(result.getString(1), ""));
        }
      }
    } catch (SQLException e) {
      throw failure(e);
    }
    return rows;
  }

  /** One line, with the fault of the socket if there was one. */
  private static IOException failure(SQLException e) {
    String reason = e.getCause() instanceof IOException io ? io.toString() : e.getMessage();
    return new IOException("PostgreSQL: " + String.valueOf(reason).replaceAll("\\s+", " "), e);
  }

  /** Closes the socket at once. An orderly end would wait for a query that hangs. */
  @Override
  public void close() {
    try {
      connection.abort(Runnable::run);
    } catch (SQLException e) {
      // The connection is not needed any more.
    }
  }
}
