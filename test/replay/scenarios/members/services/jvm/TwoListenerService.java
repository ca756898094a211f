package shop;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration;
import org.springframework.kafka.annotation.KafkaListener;

/** A Spring Boot service with two listeners. LISTENER_ID overrides the ID of both, which is also their group ID. */
@SpringBootConfiguration(proxyBeanMethods = false)
@ImportAutoConfiguration(KafkaAutoConfiguration.class)
public class TwoListenerService {
  public static void main(String[] args) {
    SpringApplication application = new SpringApplication(TwoListenerService.class);
    application.setDefaultProperties(
        Map.of("spring.kafka.bootstrap-servers", Shop.required("BOOTSTRAP"), "spring.kafka.consumer.fetch-max-wait", "3s"));
    application.run(args);
  }

  @KafkaListener(id = "${LISTENER_ID:${GROUP}}", topics = "${TOPIC}")
  void onChange(String message) {
    Shop.query("/store");
  }

  @KafkaListener(id = "${LISTENER_ID:${GROUP}-audit}", topics = "${TOPIC}")
  void onAudit(String message) {
    Shop.query("/store");
  }
}
