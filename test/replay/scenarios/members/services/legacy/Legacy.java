package shop;

import ch.qos.logback.classic.Level;
import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

/** A correct service on an old release of Parallel Consumer or Spring Kafka, as DEFECT selects. */
public final class Legacy {
  private static final String TOPIC = System.getenv("TOPIC");
  private static final Map<String, Object> SETTINGS =
      Map.of(
          "bootstrap.servers", System.getenv("BOOTSTRAP"), "group.id", System.getenv("GROUP"), "enable.auto.commit", "false",
          "auto.offset.reset", "earliest", "fetch.max.wait.ms", "3000",
          "key.deserializer", StringDeserializer.class, "value.deserializer", StringDeserializer.class);

  private Legacy() {}

  public static void main(String[] args) throws InterruptedException {
    ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.INFO);
    Runnable stop = System.getenv("DEFECT").equals("parallel-consumer") ? startParallelConsumer() : startContainer();
    Runtime.getRuntime().addShutdownHook(new Thread(stop));
    Thread.currentThread().join();
  }

  private static Runnable startParallelConsumer() {
    ParallelStreamProcessor<String, String> processor =
        ParallelStreamProcessor.createEosStreamProcessor(
            ParallelConsumerOptions.<String, String>builder()
                .consumer(new KafkaConsumer<>(SETTINGS))
                .ordering(ParallelConsumerOptions.ProcessingOrder.PARTITION)
                .build());
    processor.subscribe(List.of(TOPIC));
    processor.poll(Legacy::store);
    return processor::close;
  }

  private static Runnable startContainer() {
    ContainerProperties properties = new ContainerProperties(TOPIC);
    properties.setMessageListener(new Listener());
    properties.setPollTimeout(500);
    properties.setIdleEventInterval(500L);
    var container = new KafkaMessageListenerContainer<String, String>(new DefaultKafkaConsumerFactory<>(SETTINGS), properties);
    container.start();
    return container::stop;
  }

  private static void store(ConsumerRecord<String, String> record) {
    String url = System.getenv("DATABASE_URL") + "/store?partition=" + record.partition() + "&offset=" + record.offset();
    try (InputStream in = URI.create(url).toURL().openStream()) {
      in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class Listener implements MessageListener<String, String>, ConsumerSeekAware {
    @Override
    public void onMessage(ConsumerRecord<String, String> record) {
      store(record);
    }

    @Override
    public void registerSeekCallback(ConsumerSeekCallback callback) {}

    @Override
    public void onPartitionsAssigned(Map<TopicPartition, Long> assignments, ConsumerSeekCallback callback) {}

    @Override
    public void onIdleContainer(Map<TopicPartition, Long> assignments, ConsumerSeekCallback callback) {}
  }
}
