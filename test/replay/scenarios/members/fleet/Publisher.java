import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes an event every two seconds. The arguments are BOOTSTRAP, TOPIC and EVENTS, which is the number of events after which
 * the producer is closed and re-created.
 */
public final class Publisher {
  private static final Logger log = LoggerFactory.getLogger(Publisher.class);

  public static void main(String[] args) throws InterruptedException {
    Map<String, Object> config = Map.of("bootstrap.servers", args[0]);
    while (true) {
      try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
        for (int event = 0; event < Integer.parseInt(args[2]); event++) {
          try {
            producer.send(new ProducerRecord<>(args[1], UUID.randomUUID().toString(), "{\"id\":1}")).get();
          } catch (ExecutionException e) {
            log.error("Could not publish the event", e.getCause());
          }
          Thread.sleep(2000);
        }
      }
    }
  }
}
