import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Profile;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.retry.annotation.Backoff;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Runs a Spring Boot application with Kafka listeners and default settings. ../README.md describes its commands. */
@SpringBootConfiguration
@EnableAutoConfiguration
@EnableScheduling // retry topics need a TaskScheduler
@Import({SpringService.SeveralGroups.class, SpringService.Retries.class, SpringService.OneGroup.class})
public class SpringService {
    private static ConfigurableApplicationContext context;
    private static volatile String hungTopic;
    private static volatile long readyAtMs;
    private static final AtomicInteger failures = new AtomicInteger();

    public static void main(String[] args) throws Exception {
        PrintStream responses = System.out;
        System.setOut(System.err); // Spring Boot logs to standard output
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            try {
                switch (words[0]) {
                    case "set" -> System.setProperty(words[1], words[2]);
                    case "hang" -> hungTopic = words[1];
                    case "unready" -> readyAtMs = System.currentTimeMillis() + Long.parseLong(words[1]);
                    case "failures" -> {
                        responses.println(failures);
                        continue;
                    }
                    case "start" -> context = SpringApplication.run(SpringService.class,
                        "--spring.kafka.bootstrap-servers=" + args[0], "--group=" + args[1], "--spring.profiles.active=" + words[1]);
                    case "stop-listener" -> context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer(words[1]).stop();
                    case "stop" -> context.close();
                    default -> throw new IllegalArgumentException(words[0]);
                }
                responses.println("ok");
            } catch (Exception e) {
                responses.println("error " + e.toString().replace('\n', ' '));
            }
        }
        Runtime.getRuntime().halt(0);
    }

    /** Three listeners, each in its own group. */
    @Profile("several-groups")
    public static class SeveralGroups {
        @KafkaListener(groupId = "${group}", topics = "orders")
        public void ship(String order) { }

        @KafkaListener(groupId = "${group}-billing", topics = "orders")
        public void bill(String order) { }

        @KafkaListener(groupId = "${group}-ledger", topics = "payments")
        public void book(String payment) { }
    }

    /**
     * A listener with retry tiers of one and six minutes. Every 25th payment fails until the last tier. Half of those fail there
     * too, and go to a dead letter topic that has no consumer.
     */
    @Profile("retries")
    public static class Retries {
        @RetryableTopic(backoff = @Backoff(delay = 60_000, multiplier = 6, maxDelay = 3_600_000), autoStartDltHandler = "false")
        @KafkaListener(groupId = "${group}-payments", topics = "payments")
        public void charge(ConsumerRecord<String, String> payment) throws InterruptedException {
            while (payment.topic().equals(hungTopic)) Thread.sleep(1000);
            int period = payment.topic().equals("payments") ? 25 : payment.topic().endsWith("-60000") ? 1 : 2;
            if (payment.offset() % period == 0) throw new IllegalStateException("the payment provider is busy");
        }
    }

    /** Two listeners in one group, each with its own topic. */
    @Profile("one-group")
    public static class OneGroup {
        @KafkaListener(id = "orders", groupId = "${group}", topics = "orders")
        public void ship(String order) {
            if (System.currentTimeMillis() >= readyAtMs) return;
            failures.incrementAndGet();
            throw new IllegalStateException("the application is not ready");
        }

        @KafkaListener(id = "payments", groupId = "${group}", topics = "payments")
        public void book(String payment) { }
    }
}
