package shop;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A correct poll loop that commits every 5 s. Each subclass in Pipelines adds one publicly reported bug. */
class Pipeline implements Runnable, ConsumerRebalanceListener {
  static final Logger log = LoggerFactory.getLogger(Pipeline.class);

  final String topic = Shop.required("TOPIC");
  final KafkaConsumer<String, String> consumer = newConsumer();
  /** The last processed offset of each partition that has uncommitted messages. */
  final Map<TopicPartition, Long> processed = new HashMap<>();

  static KafkaConsumer<String, String> newConsumer() {
    Properties p = Shop.settings();
    p.put("group.id", Shop.required("GROUP"));
    p.put("enable.auto.commit", "false");
    return new KafkaConsumer<>(p, new StringDeserializer(), new StringDeserializer());
  }

  static TopicPartition partitionOf(ConsumerRecord<?, ?> record) {
    return new TopicPartition(record.topic(), record.partition());
  }

  @Override
  public void run() {
    consumer.subscribe(List.of(topic), this);
    try {
      prepare();
      for (Instant due = Instant.now(); ; ) {
        process(poll());
        if (Instant.now().isAfter(due)) {
          commit();
          due = Instant.now().plusSeconds(5);
        }
      }
    } catch (WakeupException e) {
      commit();
      consumer.close();
    }
  }

  void prepare() {}

  ConsumerRecords<String, String> poll() {
    return consumer.poll(Duration.ofSeconds(1));
  }

  void process(ConsumerRecords<String, String> records) {
    records.forEach(this::store);
  }

  /** Processes a message, and returns the database's response. */
  String store(ConsumerRecord<String, String> record) {
    String response = Shop.query("/store?partition=" + record.partition() + "&offset=" + record.offset());
    processed.merge(partitionOf(record), record.offset(), Math::max);
    return response;
  }

  long offsetAfter(long lastProcessed) {
    return lastProcessed + 1;
  }

  void commit() {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    processed.keySet().retainAll(consumer.assignment());
    processed.forEach((partition, offset) -> offsets.put(partition, new OffsetAndMetadata(offsetAfter(offset))));
    processed.clear();
    try {
      consumer.commitSync(offsets);
    } catch (CommitFailedException | RebalanceInProgressException e) {
      log.error("Could not commit", e);
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    commit();
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    processed.clear();
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
}
