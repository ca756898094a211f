package shop;

import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes numbered, keyed events with one producer. The arguments are TOPIC BYTES, followed by producer settings as KEY=VALUE. */
public final class EventPublisher {
  private static final Logger log = LoggerFactory.getLogger(EventPublisher.class);
  private static final int EVENTS_PER_TICK = 6;
  private static final int KEYS = 50;

  private final KafkaProducer<String, String> producer;
  private final String topic;
  private final String body;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong totalMillis = new AtomicLong();
  private long nextId;

  private EventPublisher(String topic, int bytes, Properties settings) {
    this.topic = topic;
    body = "x".repeat(bytes);
    producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  public static void main(String[] args) {
    Properties settings = new Properties();
    for (int i = 2; i < args.length; i++) {
      String[] pair = args[i].split("=", 2);
      settings.put(pair[0], pair[1]);
    }
    EventPublisher publisher = new EventPublisher(args[0], Integer.parseInt(args[1]), settings);
    ScheduledExecutorService timers = Executors.newScheduledThreadPool(2);
    timers.scheduleAtFixedRate(publisher::publish, 0, 2, TimeUnit.SECONDS);
    timers.scheduleAtFixedRate(publisher::report, 30, 30, TimeUnit.SECONDS);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      timers.shutdown();
      publisher.producer.close(Duration.ofSeconds(5));
    }));
  }

  private void publish() {
    for (int i = 0; i < EVENTS_PER_TICK; i++) {
      long id = nextId++;
      long began = System.nanoTime();
      String value = "{\"id\":" + id + ",\"body\":\"" + body + "\"}";
      producer.send(new ProducerRecord<>(topic, "key-" + id % KEYS, value), (metadata, error) -> {
        if (error != null) {
          failed.incrementAndGet();
          log.error("Could not send event {}: {}", id, error.toString());
          return;
        }
        sent.incrementAndGet();
        totalMillis.addAndGet(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
      });
    }
  }

  private void report() {
    long count = sent.getAndSet(0);
    long meanMillis = totalMillis.getAndSet(0) / Math.max(1, count);
    log.info("Sent {} events in the last 30 s, {} failed, mean latency {} ms", count, failed.getAndSet(0), meanMillis);
  }
}
