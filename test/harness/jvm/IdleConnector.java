import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** A connector with as many tasks as it may have, which do nothing: only who runs them counts. */
public class IdleConnector extends SourceConnector {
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
        return IdleTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int max) {
        List<Map<String, String>> configs = new ArrayList<>();
        for (int i = 0; i < max; i++) configs.add(Map.of("number", String.valueOf(i)));
        return configs;
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    /** A task of it. */
    public static class IdleTask extends SourceTask {
        @Override
        public String version() {
            return "1";
        }

        @Override
        public void start(Map<String, String> properties) { }

        @Override
        public List<SourceRecord> poll() throws InterruptedException {
            Thread.sleep(500);
            return null;
        }

        @Override
        public void stop() { }
    }
}
