import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A member of a consumer group of either protocol, or of a share group, told what to do on standard input: one answer line a
 * request line.
 *
 *   java GroupMember BOOTSTRAP GROUP CLIENT_ID
 *
 *   set KEY VALUE      a property of the next start
 *   idle               from the next start on it takes little processor time: polls are long, and a consumer fetches nothing
 *   start TOPIC...     joins the group
 *   match PATTERN      joins it with a regular expression
 *   share TOPIC...     joins a share group
 *   subscribe TOPIC... subscribes to other topics
 *   busy MS            a message takes so long: the client does not poll meanwhile
 *   revoking MS        from now on the application needs so long to give up partitions
 *   rebalance REASON   asks for a rebalance
 *   journal FILE MS    each message takes so long; FILE gets "NOW PARTITION TIMESTAMP" of it, and with 0 of a new partition
 *   commit             commits the processed messages after each poll, as Spring Kafka does
 *   retry PARTITION OFFSET  processing this message always fails, and the member seeks back to it
 *   fail PARTITION OFFSET   processing this message crashes the process
 *   at PARTITION OFFSET MS [exit|close]  this message, or with "* *" every message, takes MS milliseconds. The handler then
 *                      succeeds, or the process exits, or the handler throws and the consumer is closed
 *   await              responds when the consumer has been closed
 *   work MS            from now on each message takes MS milliseconds
 *   pause TOPIC        pauses the assigned partitions of a topic
 *   metadata BYTES     from now on commits carry that much metadata
 *   persist            keeps polling after an exception, instead of closing the consumer
 *   stop               leaves the group
 *
 * When the input ends the program ends at once, as if it crashed.
 */
public class GroupMember {
    private final Properties properties = new Properties();
    private final BlockingQueue<Runnable> wishes = new LinkedBlockingQueue<>(); // a client is for one thread
    private volatile long revoking;
    private volatile boolean ended;
    private PrintStream journal;
    private volatile long work;
    private volatile String metadata = "";
    private volatile boolean persists;
    private volatile boolean idle;
    private boolean commits;
    private volatile List<String> failing = List.of();
    private volatile List<String> fatal = List.of();
    private volatile List<String> special = List.of();
    private Thread poller;
    private Consumer<String, String> consumer;

    GroupMember(String bootstrap, String group, String client) {
        properties.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        properties.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        properties.put(ConsumerConfig.CLIENT_ID_CONFIG, client);
        properties.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, StringDeserializer.class);
        properties.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, StringDeserializer.class);
    }

    public static void main(String[] args) throws Exception {
        GroupMember member = new GroupMember(args[0], args[1], args[2]);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                List<String> words = Arrays.asList(line.split(" "));
                member.answer(words.get(0), words.subList(1, words.size()));
                System.out.println("ok");
            } catch (Exception e) {
                System.out.println("error " + e);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    void answer(String request, List<String> words) throws Exception {
        switch (request) {
            case "set" -> properties.put(words.get(0), String.join(" ", words.subList(1, words.size())));
            case "idle" -> idle = true;
            case "start" -> consume(c -> c.subscribe(words, listener()));
            case "match" -> consume(c -> c.subscribe(Pattern.compile(words.get(0)), listener()));
            case "share" -> share(words);
            case "subscribe" -> wishes.add(() -> consumer.subscribe(words, listener()));
            case "busy" -> wishes.add(() -> sleep(Long.parseLong(words.get(0))));
            case "revoking" -> revoking = Long.parseLong(words.get(0));
            case "rebalance" -> wishes.add(() -> consumer.enforceRebalance(String.join(" ", words)));
            case "journal" -> {
                journal = new PrintStream(words.get(0));
                work = Long.parseLong(words.get(1));
            }
            case "commit" -> commits = true;
            case "retry" -> failing = words;
            case "fail" -> fatal = words;
            case "at" -> special = words;
            case "await" -> poller.join();
            case "work" -> work = Long.parseLong(words.get(0));
            case "pause" -> wishes.add(() ->
                consumer.pause(consumer.assignment().stream().filter(p -> p.topic().equals(words.get(0))).toList()));
            case "metadata" -> metadata = "m".repeat(Integer.parseInt(words.get(0)));
            case "persist" -> persists = true;
            case "stop" -> {
                ended = true;
                poller.join();
            }
            default -> throw new IllegalArgumentException(request);
        }
    }

    private void consume(java.util.function.Consumer<Consumer<String, String>> subscribe) {
        KafkaConsumer<String, String> started = new KafkaConsumer<>(properties);
        consumer = started;
        subscribe.accept(started);
        poll(() -> process(started.poll(pollTimeout())), started);
    }

    private void process(ConsumerRecords<String, String> messages) {
        Map<TopicPartition, OffsetAndMetadata> processed = new HashMap<>();
        for (TopicPartition partition : messages.partitions()) {
            for (var message : messages.records(partition)) {
                note(message.partition(), message.timestamp());
                sleep(work);
                List<String> position = List.of("" + message.partition(), "" + message.offset());
                if (fatal.equals(position)) Runtime.getRuntime().halt(1);
                handleSpecial(position);
                if (failing.equals(position)) {
                    consumer.seek(partition, message.offset());
                    break;
                }
                processed.put(partition, new OffsetAndMetadata(message.offset() + 1, metadata));
            }
        }
        try {
            if (commits && !processed.isEmpty()) consumer.commitSync(processed);
        } catch (CommitFailedException | RebalanceInProgressException e) {
            e.printStackTrace(); // the next poll rejoins the group
        }
    }

    private void handleSpecial(List<String> position) {
        List<String> words = special;
        if (words.isEmpty()) return;
        if (!words.get(0).equals("*") && !words.subList(0, 2).equals(position)) return;
        sleep(Long.parseLong(words.get(2)));
        if (words.contains("exit")) Runtime.getRuntime().halt(1);
        if (words.contains("close")) throw new IllegalStateException("cannot process " + position);
    }

    private void note(int partition, long timestamp) {
        if (journal != null) journal.println(System.currentTimeMillis() + " " + partition + " " + timestamp);
    }

    private void share(List<String> topics) {
        KafkaShareConsumer<String, String> started = new KafkaShareConsumer<>(properties);
        started.subscribe(topics);
        poll(() -> started.poll(pollTimeout()), started);
    }

    private Duration pollTimeout() {
        return Duration.ofMillis(idle ? 1000 : 100);
    }

    private void poll(Runnable once, AutoCloseable client) {
        ended = false;
        poller = new Thread(() -> {
            try (client) {
                while (!ended) {
                    for (Runnable wish = wishes.poll(); wish != null; wish = wishes.poll()) wish.run();
                    try {
                        once.run();
                    } catch (KafkaException e) {
                        if (!persists) throw e;
                        System.err.println(e);
                        sleep(1000);
                    }
                }
            } catch (Exception e) {
                e.printStackTrace();
            }
        });
        poller.start();
    }

    private ConsumerRebalanceListener listener() {
        return new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                if (!partitions.isEmpty()) sleep(revoking);
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                partitions.forEach(p -> note(p.partition(), 0));
                if (idle) consumer.pause(partitions);
            }
        };
    }

    private static void sleep(long ms) {
        try {
            Thread.sleep(ms);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e); // nobody interrupts it
        }
    }
}
