import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/** A sink connector whose tasks discard every record. The worker commits their offsets. */
public class DiscardingConnector extends SinkConnector {
    @Override
    public String version() {
        return "1";
    }

    @Override
    public void start(Map<String, String> properties) { }

    @Override
    public void stop() { }

    @Override
    public Class<? extends Task> taskClass() {
        return DiscardingTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int max) {
        return Collections.nCopies(max, Map.of());
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    /** A task of DiscardingConnector. */
    public static class DiscardingTask extends SinkTask {
        @Override
        public String version() {
            return "1";
        }

        @Override
        public void start(Map<String, String> properties) { }

        @Override
        public void put(Collection<SinkRecord> records) { }

        @Override
        public void stop() { }
    }
}
