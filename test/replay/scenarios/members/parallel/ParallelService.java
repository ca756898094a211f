import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs Confluent's Parallel Consumer without ordering. ../README.md describes its commands. */
public class ParallelService {
    private static volatile String failingValue;

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "start" -> start(args[0], args[1], words[1]);
                case "fail" -> failingValue = words[1];
                default -> throw new IllegalArgumentException(words[0]);
            }
            System.out.println("ok");
        }
        Runtime.getRuntime().halt(0);
    }

    private static void start(String bootstrap, String group, String topic) {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", bootstrap, "group.id", group, "enable.auto.commit", "false", "auto.offset.reset", "earliest");
        ParallelStreamProcessor<String, String> processor = ParallelStreamProcessor.createEosStreamProcessor(
            ParallelConsumerOptions.<String, String>builder()
                .consumer(new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer()))
                .ordering(ParallelConsumerOptions.ProcessingOrder.UNORDERED).build());
        processor.subscribe(List.of(topic));
        processor.poll(context -> {
            if (context.value().equals(failingValue)) throw new IllegalStateException("cannot process " + failingValue);
        });
    }
}
