package backoffice;

import ch.qos.logback.classic.Level;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings, the logging and the database that the Java services share. */
final class Environment {
  private Environment() {}

  static String required(String name) {
    return Objects.requireNonNull(System.getenv(name), name + " is not set");
  }

  static String optional(String name, String fallback) {
    return System.getenv().getOrDefault(name, fallback);
  }

  /** Keeps Logback's default layout, but not its default level, which is DEBUG. */
  static void logAtInfo() {
    ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.INFO);
  }

  /** Inserts one row for a record. */
  static void insert(ConsumerRecord<?, ?> record) {
    URI uri = URI.create(required("DATABASE_URL") + "/store?partition=" + record.partition() + "&offset=" + record.offset());
    try (InputStream response = uri.toURL().openStream()) {
      response.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
