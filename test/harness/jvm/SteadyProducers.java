import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs producers with default settings, each as the SCRAM user that is named after its topic. The arguments are BOOTSTRAP and
 * CA_FILE. Each line of input is one command:
 *
 *   send NAME TOPIC RATE SIZE KEYS   start or change a producer: RATE messages per second of SIZE bytes, with KEYS distinct keys
 *   stop NAME                        close a producer
 */
public class SteadyProducers {
    record Load(int rate, int size, int keys) {}

    static class Application extends Thread {
        final Map<String, Object> config;
        final String topic;
        volatile Load load; // null stops the application

        Application(String[] args, String name, String topic, Load load) {
            this.topic = topic;
            this.load = load;
            config = Map.of("bootstrap.servers", args[0], "client.id", name, "security.protocol", "SASL_SSL",
                "ssl.truststore.type", "PEM", "ssl.truststore.location", args[1], "sasl.mechanism", "SCRAM-SHA-256",
                "sasl.jaas.config", "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + topic
                    + "\" password=\"secret\";");
        }

        @Override
        public void run() {
            while (load != null) {
                var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
                try {
                    send(producer);
                } catch (KafkaException e) { // an application restarts after a fatal error
                    System.err.println(topic + ": " + e);
                    pause(5000);
                } finally {
                    producer.close(Duration.ofSeconds(1));
                }
            }
        }

        void send(KafkaProducer<byte[], byte[]> producer) {
            var random = new Random();
            for (Load l = load; l != null; l = load) {
                int burst = Math.max(1, l.rate / 10);
                for (int i = 0; i < burst; i++) {
                    byte[] key = l.keys == 0 ? null : ("key-" + random.nextInt(l.keys)).getBytes(StandardCharsets.UTF_8);
                    byte[] value = new byte[l.size];
                    random.nextBytes(value);
                    producer.send(new ProducerRecord<>(topic, key, value));
                }
                pause(1000L * burst / l.rate);
            }
        }
    }

    static void pause(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    public static void main(String[] args) throws Exception {
        var running = new HashMap<String, Application>();
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            if (words[0].equals("stop")) {
                running.remove(words[1]).load = null;
            } else {
                var load = new Load(Integer.parseInt(words[3]), Integer.parseInt(words[4]), Integer.parseInt(words[5]));
                running.computeIfAbsent(words[1], name -> {
                    var application = new Application(args, name, words[2], load);
                    application.start();
                    return application;
                }).load = load;
            }
            System.out.println("ok");
        }
        System.exit(0);
    }
}
