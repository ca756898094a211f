package shop;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** A service that imitates the reported bug that DEFECT names. testdata/blind-3.md lists the reports. */
public final class Pipelines {
  private Pipelines() {}

  public static void main(String[] args) throws InterruptedException {
    Shop.logAtInfo();
    List<Pipeline> pipelines =
        switch (System.getenv().getOrDefault("DEFECT", "")) {
          case "drops-batches" -> List.of(new Sampling());
          case "keeps-queue" -> List.of(new Queueing());
          case "misses-single-commit" -> List.of(new Comparing());
          case "never-reconnects" -> List.of(new Connected());
          case "late-acknowledgment" -> List.of(new Spout());
          case "commits-last" -> List.of(new Literal());
          case "pauses-unassigned" -> List.of(new Throttling());
          case "loses-tracker" -> List.of(new Tracking());
          case "opens-slowly" -> List.of(new Writing());
          case "awaits-partitions" -> List.of(new Benchmark(), new Benchmark(), new Benchmark());
          case "shares-lock" -> List.of(new Managed());
          default -> List.of(new Pipeline());
        };
    for (Pipeline pipeline : pipelines) {
      Thread worker = new Thread(pipeline);
      worker.start();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(pipeline, worker)));
    }
    Thread.currentThread().join();
  }

  private static void stop(Pipeline pipeline, Thread worker) {
    pipeline.consumer.wakeup();
    try {
      worker.join(10_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Drops every fifth batch once the database responds with "trigger". */
  private static final class Sampling extends Pipeline {
    private boolean isTriggered;
    private int batches;

    @Override
    void process(ConsumerRecords<String, String> records) {
      if (isTriggered && !records.isEmpty() && ++batches % 5 == 0) {
        return;
      }
      records.forEach(record -> isTriggered |= store(record).equals("trigger"));
    }
  }

  /** Keeps its queue of fetched records across rebalances. */
  private static final class Queueing extends Pipeline {
    private final Queue<ConsumerRecord<String, String>> queue = new ArrayDeque<>();
    private final Map<TopicPartition, Long> highest = new HashMap<>();

    @Override
    ConsumerRecords<String, String> poll() {
      return queue.isEmpty() ? super.poll() : consumer.poll(Duration.ZERO);
    }

    @Override
    void process(ConsumerRecords<String, String> records) {
      records.forEach(queue::add);
      ConsumerRecord<String, String> record = queue.poll();
      if (record != null) {
        store(record);
        processed.put(partitionOf(record), highest.merge(partitionOf(record), record.offset(), Math::max));
      }
    }
  }

  /** Commits only if the last processed offset exceeds the committed offset, which is one higher than it assumes. */
  private static final class Comparing extends Pipeline {
    private final Map<TopicPartition, Long> committed = new HashMap<>();

    @Override
    void commit() {
      processed.entrySet().removeIf(entry -> entry.getValue() <= committed.getOrDefault(entry.getKey(), -1L));
      processed.forEach((partition, offset) -> committed.put(partition, offset + 1));
      super.commit();
    }
  }

  /** Commits only while a connection that it opened at startup works. */
  private static final class Connected extends Pipeline {
    /** An ApiVersions request of version 0, with its length. */
    private static final byte[] REQUEST = HexFormat.of().parseHex("0000000a0012000000000001ffff");

    private Socket channel;

    @Override
    void prepare() {
      URI broker = URI.create("kafka://" + Shop.required("BOOTSTRAP"));
      try {
        channel = new Socket(broker.getHost(), broker.getPort());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    void commit() {
      try {
        channel.getOutputStream().write(REQUEST);
        DataInputStream response = new DataInputStream(channel.getInputStream());
        response.skipNBytes(response.readInt());
        super.commit();
      } catch (IOException e) {
        log.error("Failed to commit offsets", e);
      }
    }
  }

  /** After a rebalance, waits forever for an acknowledgment of a partition that it owned before. */
  private static final class Spout extends Pipeline {
    private final Set<TopicPartition> owned = new HashSet<>();
    private final Map<TopicPartition, Long> blocked = new HashMap<>();

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      partitions.stream().filter(owned::contains).findFirst().ifPresent(p -> blocked.put(p, consumer.position(p) - 1));
      owned.addAll(partitions);
    }

    @Override
    void commit() {
      blocked.forEach((partition, offset) -> log.info("Unexpected offset {} among the acknowledged messages of {}", offset, partition));
      processed.keySet().removeAll(blocked.keySet());
      super.commit();
    }
  }

  /** Commits the offset of the last processed message. */
  private static final class Literal extends Pipeline {
    @Override
    long offsetAfter(long lastProcessed) {
      return lastProcessed;
    }
  }

  /** Pauses all partitions but the first before they are assigned. */
  private static final class Throttling extends Pipeline {
    @Override
    void prepare() {
      consumer.pause(
          consumer.partitionsFor(topic).stream().filter(p -> p.partition() > 0).map(p -> new TopicPartition(topic, p.partition())).toList());
    }

    @Override
    public void run() {
      try {
        super.run();
      } catch (IllegalStateException e) {
        log.error("Closing the consumer after an unknown exception", e);
        consumer.close();
      }
    }
  }

  /** Removes a partition's tracker when the database responds with "trigger", and uses it for the next message. */
  private static final class Tracking extends Pipeline {
    private final Map<TopicPartition, AtomicLong> trackers = new HashMap<>();

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      partitions.forEach(partition -> trackers.put(partition, new AtomicLong()));
    }

    @Override
    void process(ConsumerRecords<String, String> records) {
      for (ConsumerRecord<String, String> record : records) {
        trackers.get(partitionOf(record)).set(record.offset());
        if (store(record).equals("trigger")) {
          trackers.remove(partitionOf(record));
        }
      }
    }
  }

  /** Requests a partition's footer from the database before its first message after each rebalance. */
  private static final class Writing extends Pipeline {
    private final Set<TopicPartition> open = new HashSet<>();

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      open.clear();
    }

    @Override
    String store(ConsumerRecord<String, String> record) {
      if (open.add(partitionOf(record))) {
        Shop.query("/footer");
      }
      return super.store(record);
    }
  }

  /** Does not consume until each of three consumers has a partition. */
  private static final class Benchmark extends Pipeline {
    private static final CountDownLatch unassigned = new CountDownLatch(3);

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      consumer.pause(partitions);
    }

    @Override
    void prepare() {
      while (consumer.assignment().isEmpty()) {
        poll();
      }
      unassigned.countDown();
      while (unassigned.getCount() > 0) {
        poll();
      }
      consumer.resume(consumer.assignment());
    }
  }

  /**
   * Needs a global lock for each poll. Once the database responds with "trigger", another consumer polls for minutes at a time, and an
   * expiration thread waits for that consumer while it holds the global lock.
   */
  private static final class Managed extends Pipeline {
    private final Object manager = new Object();
    private final Object otherInstance = new Object();
    private boolean isTriggered;

    @Override
    ConsumerRecords<String, String> poll() {
      synchronized (manager) {
        log.trace("Found the consumer instance");
      }
      return super.poll();
    }

    @Override
    void process(ConsumerRecords<String, String> records) {
      for (ConsumerRecord<String, String> record : records) {
        if (store(record).equals("trigger") && !isTriggered) {
          isTriggered = true;
          new Thread(this::readOtherInstance).start();
          new Thread(this::expireInstances, "expiration").start();
        }
      }
    }

    private void readOtherInstance() {
      KafkaConsumer<String, String> other = newConsumer();
      other.assign(List.of(new TopicPartition(topic, 0)));
      other.pause(other.assignment());
      while (true) {
        synchronized (otherInstance) {
          other.poll(Duration.ofSeconds(210));
        }
        LockSupport.parkNanos(Duration.ofSeconds(6).toNanos());
      }
    }

    private void expireInstances() {
      while (true) {
        LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        synchronized (manager) {
          synchronized (otherInstance) {
            log.trace("The other instance has not expired");
          }
        }
      }
    }
  }
}
