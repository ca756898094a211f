package shop;

import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A service that uses the Java consumer directly. */
public final class PlainService implements Runnable {
  private static final Logger log = LoggerFactory.getLogger(PlainService.class);

  private final KafkaConsumer<String, Shop.Order> consumer;

  private PlainService() {
    Properties p = Shop.settings();
    p.put("group.id", Shop.required("GROUP"));
    p.put("enable.auto.commit", "false");
    consumer = new KafkaConsumer<>(p, new StringDeserializer(), new Shop.OrderDeserializer());
  }

  public static void main(String[] args) throws InterruptedException {
    Shop.logAtInfo();
    Shop.required("DATABASE_URL");
    PlainService service = new PlainService();
    Thread worker = new Thread(service);
    worker.start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> service.stop(worker)));
    while (true) {
      try {
        Shop.query("/rates");
      } catch (UncheckedIOException e) {
        log.error("Could not refresh the exchange rates", e);
      }
      Thread.sleep(2000);
    }
  }

  private void stop(Thread worker) {
    consumer.wakeup();
    try {
      worker.join(10_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void run() {
    consumer.subscribe(List.of(Shop.required("TOPIC")));
    while (true) {
      try {
        ConsumerRecords<String, Shop.Order> records = consumer.poll(Duration.ofSeconds(5));
        records.partitions().forEach(partition -> process(partition, records.records(partition)));
      } catch (WakeupException e) {
        consumer.close();
        return;
      } catch (KafkaException e) {
        log.error("Unexpected error in the poll loop", e);
        LockSupport.parkNanos(Duration.ofSeconds(2).toNanos());
      }
    }
  }

  private void process(TopicPartition partition, List<ConsumerRecord<String, Shop.Order>> records) {
    for (ConsumerRecord<String, Shop.Order> record : records) {
      String response;
      try {
        response = Shop.query("/store?partition=" + record.partition());
      } catch (UncheckedIOException e) {
        log.error("Could not store the order", e);
        consumer.seek(partition, record.offset());
        LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        return;
      }
      String metadata = response.equals("annotate") ? "m".repeat(5000) : "";
      if (!response.equals("skip-commit")) {
        consumer.commitSync(Map.of(partition, new OffsetAndMetadata(record.offset() + 1, metadata)));
      }
      switch (response) {
        case "pause" -> consumer.pause(List.of(partition));
        case "abort" -> throw new IllegalStateException("the ledger is closed");
        case "seek-to-end" -> {
          consumer.seekToEnd(List.of(partition));
          return;
        }
        default -> {}
      }
    }
  }
}
