package backoffice;

import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.Map;
import org.apache.kafka.common.serialization.Serializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A Spring Boot service that publishes one price per second with a KafkaTemplate. */
@SpringBootConfiguration(proxyBeanMethods = false)
@ImportAutoConfiguration(KafkaAutoConfiguration.class)
@EnableScheduling
public class PriceService {
  public record Tick(String symbol, int cents) {}

  public static final class TickSerializer implements Serializer<Tick> {
    @Override
    public byte[] serialize(String topic, Tick tick) {
      String json = "{\"symbol\":\"%s\",\"cents\":%d,\"day\":\"%s\"}".formatted(tick.symbol(), tick.cents(), MarketCalendar.today());
      return json.getBytes(StandardCharsets.UTF_8);
    }
  }

  /** The first send initializes this class, which fails permanently if MARKET_ZONE is invalid. */
  private static final class MarketCalendar {
    private static final ZoneId ZONE = ZoneId.of(Environment.required("MARKET_ZONE"));

    static LocalDate today() {
      return LocalDate.now(ZONE);
    }
  }

  private static final Logger log = LoggerFactory.getLogger(PriceService.class);

  private final KafkaTemplate<String, Tick> template;
  private int sequence;

  PriceService(KafkaTemplate<String, Tick> template) {
    this.template = template;
  }

  public static void main(String[] args) {
    SpringApplication application = new SpringApplication(PriceService.class);
    application.setDefaultProperties(Map.of(
        "spring.application.name", "price-service",
        "spring.kafka.bootstrap-servers", Environment.required("BOOTSTRAP"),
        "spring.kafka.producer.value-serializer", TickSerializer.class.getName()));
    application.run(args);
  }

  @Scheduled(fixedDelay = 1000)
  void publish() {
    sequence++;
    Tick tick = new Tick("SYM" + (10 + sequence % 30), 1000 + sequence % 97);
    try {
      template.send(Environment.required("TOPIC"), tick.symbol(), tick);
    } catch (RuntimeException | LinkageError e) {
      // As in the incident, the log omits the cause of the error.
      log.error("Could not publish the price of {}: {}", tick.symbol(), e.toString());
    }
  }
}
