import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;

/** Runs a Flink job that reads a topic, on a local mini cluster. ../README.md describes its commands. */
public class FlinkJob {
    private static JobClient job;
    private static volatile String failingTopic; // the mini cluster shares this class

    public static void main(String[] args) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            try {
                switch (words[0]) {
                    case "start" -> start(args[0], args[1], words[1], Long.parseLong(words[2]));
                    case "fail" -> failingTopic = words[1];
                    case "stop" -> job.stopWithSavepoint(false, "file://" + words[1], SavepointFormatType.CANONICAL).get();
                    default -> throw new IllegalArgumentException(words[0]);
                }
                System.out.println("ok");
            } catch (Exception e) {
                e.printStackTrace();
                System.out.println("error " + e.toString().replace('\n', ' '));
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static void start(String bootstrap, String group, String topic, long checkpointMs) throws Exception {
        Configuration configuration = new Configuration();
        for (String key : new String[] {"rest.bind-address", "jobmanager.bind-host", "taskmanager.bind-host"}) {
            configuration.setString(key, "127.0.0.1");
        }
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
        environment.enableCheckpointing(checkpointMs);
        KafkaSource<String> source = KafkaSource.<String>builder()
            .setBootstrapServers(bootstrap).setGroupId(group).setTopics(topic)
            .setStartingOffsets(OffsetsInitializer.committedOffsets(OffsetResetStrategy.EARLIEST))
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), topic).map(value -> {
            if (topic.equals(failingTopic)) throw new IllegalStateException("cannot process " + value);
            return value;
        }).sinkTo(new DiscardingSink<>());
        job = environment.executeAsync(group);
    }
}
