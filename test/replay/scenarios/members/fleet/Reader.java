import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Consumes a topic, and commits each batch before it polls again. The arguments are BOOTSTRAP, TOPIC and GROUP. */
public final class Reader {
  private static final Logger log = LoggerFactory.getLogger(Reader.class);

  public static void main(String[] args) {
    Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[2], "enable.auto.commit", "false",
        "auto.offset.reset", "earliest", "fetch.max.wait.ms", "3000");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(args[1]));
      while (true) {
        try {
          if (!consumer.poll(Duration.ofSeconds(5)).isEmpty()) {
            commit(consumer);
          }
        } catch (KafkaException e) {
          log.error("Unexpected error in the poll loop", e);
        }
      }
    }
  }

  private static void commit(KafkaConsumer<?, ?> consumer) {
    while (true) {
      try {
        consumer.commitSync();
        return;
      } catch (TimeoutException e) {
        log.warn("Could not commit, retrying", e);
      }
    }
  }
}
