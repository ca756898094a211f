package shop;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Properties;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the Java services share. */
public final class Shop {
  public record Order(int id) {}

  public static final class OrderDeserializer implements Deserializer<Order> {
    private final ObjectMapper mapper = new ObjectMapper();

    @Override
    public Order deserialize(String topic, byte[] data) {
      try {
        return mapper.readValue(data, Order.class);
      } catch (IOException e) {
        throw new SerializationException(e);
      }
    }
  }

  private Shop() {}

  static String required(String name) {
    return Objects.requireNonNull(System.getenv(name), name + " is not set");
  }

  /** Keeps Logback's default layout, but not its default level, which is DEBUG. */
  static void logAtInfo() {
    ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.INFO);
  }

  static String query(String path) {
    try (InputStream in = URI.create(required("DATABASE_URL") + path).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Properties settings() {
    Properties p = new Properties();
    p.put("bootstrap.servers", required("BOOTSTRAP"));
    p.put("fetch.max.wait.ms", "3000");
    p.put("auto.offset.reset", System.getenv().getOrDefault("OFFSET_RESET", "earliest"));
    copy(p, "SESSION_TIMEOUT_MS", "session.timeout.ms");
    copy(p, "POLL_INTERVAL_MS", "max.poll.interval.ms");
    copy(p, "GROUP_PROTOCOL", "group.protocol");
    if (System.getenv("SASL_USER") != null) {
      p.put("security.protocol", "SASL_PLAINTEXT");
      p.put("sasl.mechanism", "SCRAM-SHA-256");
      p.put("sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
          .formatted(required("SASL_USER"), required("SASL_PASSWORD")));
    }
    if (System.getenv("TLS") != null) {
      p.put("security.protocol", "SSL");
    }
    return p;
  }

  private static void copy(Properties p, String variable, String key) {
    if (System.getenv(variable) != null) {
      p.put(key, System.getenv(variable));
    }
  }
}
