import java.io.File;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/**
 * A sink connector whose tasks discard every record. The worker commits their offsets. These settings inject faults:
 *
 *   work.ms      how long each record takes
 *   fail.file    while this file exists, task 0 fails
 *   retry.file   while this file exists, every write is retried
 *   commit.mode  "fail" fails every flush, "none" commits nothing, and "same" commits the last processed offset
 */
public class DiscardingConnector extends SinkConnector {
    private Map<String, String> properties;

    @Override
    public String version() {
        return "1";
    }

    @Override
    public void start(Map<String, String> properties) {
        this.properties = properties;
    }

    @Override
    public void stop() { }

    @Override
    public Class<? extends Task> taskClass() {
        return DiscardingTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int max) {
        List<Map<String, String>> configs = new ArrayList<>();
        for (int i = 0; i < max; i++) {
            configs.add(new HashMap<>(properties));
            if (i > 0) configs.get(i).remove("fail.file");
        }
        return configs;
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    /** A task of DiscardingConnector. */
    public static class DiscardingTask extends SinkTask {
        private Map<String, String> properties;

        @Override
        public String version() {
            return "1";
        }

        @Override
        public void start(Map<String, String> properties) {
            this.properties = properties;
        }

        @Override
        public void put(Collection<SinkRecord> records) {
            if (new File(properties.getOrDefault("fail.file", "")).exists()) throw new ConnectException("the table does not exist");
            if (new File(properties.getOrDefault("retry.file", "")).exists()) {
                context.timeout(5000);
                throw new RetriableException("the database is down");
            }
            try {
                Thread.sleep(records.size() * Long.parseLong(properties.getOrDefault("work.ms", "0")));
            } catch (InterruptedException e) {
                throw new ConnectException(e);
            }
        }

        @Override
        public Map<TopicPartition, OffsetAndMetadata> preCommit(Map<TopicPartition, OffsetAndMetadata> current) {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>(current);
            switch (properties.getOrDefault("commit.mode", "")) {
                case "fail" -> throw new ConnectException("the flush timed out");
                case "none" -> offsets.clear();
                case "same" -> offsets.replaceAll((partition, next) -> new OffsetAndMetadata(Math.max(0, next.offset() - 1)));
                default -> { }
            }
            return offsets;
        }

        @Override
        public void stop() { }
    }
}
