import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.runtime.Connect;
import org.apache.kafka.connect.storage.StringConverter;

/**
 * A worker of Kafka Connect in distributed mode, told what to do on standard input: one answer line a request line.
 *
 *   java ConnectWorker BOOTSTRAP GROUP CLIENT_ID PORT
 *
 *   set KEY VALUE         a property of the next start
 *   start                 joins the group
 *   connector NAME TASKS  creates a connector that does nothing, or gives it another number of tasks
 *   sink NAME TOPIC [KEY VALUE]...
 *                         creates or reconfigures a DiscardingConnector, which has one task by default
 *   rest METHOD PATH      calls the REST API without a body, and prints the response
 *   running NAME          how many of its tasks run
 *   stop                  leaves the group
 *
 * When the input ends the program ends at once, as if it crashed.
 */
public class ConnectWorker {
    private final Map<String, String> properties = new HashMap<>();
    private final HttpClient http = HttpClient.newHttpClient();
    private final String address;
    private Connect<?> worker;

    private ConnectWorker(String bootstrap, String group, String client, String port) {
        address = "http://127.0.0.1:" + port;
        properties.put("bootstrap.servers", bootstrap);
        properties.put("group.id", group);
        properties.put("client.id", client);
        properties.put("listeners", address);
        properties.put("plugin.discovery", "only_scan");
        for (String topic : List.of("config", "offset", "status")) {
            properties.put(topic + ".storage.topic", group + "-" + topic);
            properties.put(topic + ".storage.replication.factor", "-1"); // the broker's default
        }
        properties.put("offset.storage.partitions", "1");
        properties.put("status.storage.partitions", "1");
        for (String of : List.of("key", "value")) properties.put(of + ".converter", "org.apache.kafka.connect.json.JsonConverter");
    }

    public static void main(String[] args) throws Exception {
        ConnectWorker worker = new ConnectWorker(args[0], args[1], args[2], args[3]);
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            try {
                System.out.println(worker.answer(Arrays.asList(line.split(" "))));
            } catch (Exception e) {
                System.out.println("error " + e);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private String answer(List<String> words) throws Exception {
        switch (words.get(0)) {
            case "set" -> properties.put(words.get(1), words.get(2));
            case "start" -> worker = new ConnectDistributed().startConnect(properties);
            case "connector" -> ask("PUT", "/connectors/" + words.get(1) + "/config",
                "{\"connector.class\": \"" + IdleConnector.class.getName() + "\", \"tasks.max\": \"" + words.get(2) + "\"}");
            case "sink" -> ask("PUT", "/connectors/" + words.get(1) + "/config", sinkConfig(words.get(2), words.subList(3, words.size())));
            case "rest" -> {
                return ask(words.get(1), words.get(2), "");
            }
            case "running" -> {
                return String.valueOf(ask("GET", "/connectors/" + words.get(1) + "/status", "").split("\"id\":\\d+,\"state\":\"RUNNING\"", -1).length - 1);
            }
            case "stop" -> {
                worker.stop();
                worker.awaitStop();
            }
            default -> throw new IllegalArgumentException(words.get(0));
        }
        return "ok";
    }

    private static String sinkConfig(String topic, List<String> settings) {
        Map<String, String> config = new HashMap<>(Map.of("connector.class", DiscardingConnector.class.getName(), "topics", topic,
            "key.converter", StringConverter.class.getName(), "value.converter", StringConverter.class.getName()));
        for (int i = 0; i < settings.size(); i += 2) config.put(settings.get(i), settings.get(i + 1));
        return config.entrySet().stream().map(e -> "\"%s\": \"%s\"".formatted(e.getKey(), e.getValue()))
            .collect(Collectors.joining(", ", "{", "}"));
    }

    private String ask(String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(address + path)).header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body)).build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() >= 300) throw new IllegalStateException(response.statusCode() + " " + response.body().replace('\n', ' '));
        return response.body();
    }
}
