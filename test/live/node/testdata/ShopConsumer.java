import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Java counterpart of consumer.py. It fails as its messages tell it to. */
public class ShopConsumer {
    private static final Logger LOG = LoggerFactory.getLogger("shop");

    public static void main(String[] args) throws InterruptedException {
        Map<String, String> env = System.getenv();
        String group = env.get("GROUP_ID");
        Map<String, Object> settings = Map.of(
                "bootstrap.servers", env.get("BOOTSTRAP"),
                "group.id", group,
                "group.protocol", env.getOrDefault("GROUP_PROTOCOL", "classic"),
                "enable.auto.commit", false,
                "allow.auto.create.topics", false,
                "auto.offset.reset", "earliest",
                "fetch.max.wait.ms", 3000,
                "max.poll.interval.ms", 900000);
        Deserializer<String> values = (topic, bytes) -> {
            String word = new String(bytes);
            if (word.equals("garbled")) {
                throw new SerializationException("Unknown magic byte!");
            }
            return word;
        };
        if (env.containsKey("LOGS_REQUESTS")) {
            Thread requests = new Thread(ShopConsumer::logRequests, "http");
            requests.setDaemon(true);
            requests.start();
        }
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), values);
        Thread closer = new Thread(() -> {
            consumer.wakeup();
            synchronized (consumer) { // waits until it is closed
                LOG.info("Stopped");
            }
        });
        Runtime.getRuntime().addShutdownHook(closer);
        synchronized (consumer) {
            consumer.subscribe(List.of(env.getOrDefault("TOPIC", group)));
            try {
                while (true) {
                    consume(consumer);
                }
            } catch (WakeupException e) {
                consumer.close();
            } catch (RecordDeserializationException e) {
                LOG.error("The listener has stopped", e);
                Thread.sleep(Long.MAX_VALUE);
            }
        }
    }

    private static void consume(KafkaConsumer<String, String> consumer) {
        var records = consumer.poll(Duration.ofSeconds(1));
        for (var record : records) {
            if (record.value().equals("fail")) {
                throw new IllegalArgumentException("cannot process an invoice without a currency");
            }
        }
        try {
            if (!records.isEmpty()) {
                consumer.commitSync();
            }
        } catch (TimeoutException | RebalanceInProgressException e) {
            LOG.warn("Commit failed", e);
        }
    }

    /** Logs about 18 kB per second, as the access log of a busy service does. */
    private static void logRequests() {
        try {
            while (true) {
                for (int i = 0; i < 60; i++) {
                    LOG.info("GET /api/invoices/{} 200 3ms {}", i, "-".repeat(200));
                }
                Thread.sleep(1000);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
