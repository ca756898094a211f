import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Imports rows with parallel tasks, each of which has a producer. The arguments are BOOTSTRAP, TOPIC, TASKS and PAUSE_MS. */
public final class ImportJob {
  private static final Logger log = LoggerFactory.getLogger(ImportJob.class);
  private static final int ROWS_PER_TASK = 5000;
  private static final AtomicLong written = new AtomicLong();

  public static void main(String[] args) throws InterruptedException {
    for (int task = 0; task < Integer.parseInt(args[2]); task++) {
      new Thread(() -> write(args[0], args[1], Long.parseLong(args[3])), "task-" + task).start();
    }
    while (true) {
      Thread.sleep(30_000);
      log.info("Imported {} rows", written.get());
    }
  }

  private static void write(String bootstrap, String topic, long pauseMs) {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "linger.ms", "0");
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int row = 0; row < ROWS_PER_TASK; row++) {
        producer.send(new ProducerRecord<>(topic, UUID.randomUUID().toString(), "{\"row\":" + row + "}"), (metadata, error) -> {
          if (error == null) {
            written.incrementAndGet();
          } else {
            log.error("Could not write a row: {}", error.toString());
          }
        });
        Thread.sleep(pauseMs);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
