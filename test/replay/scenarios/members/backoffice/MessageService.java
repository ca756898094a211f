package backoffice;

import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;

/**
 * A Spring Boot service that inserts a row for each delivery, and then commits the record. Its retry backoff exceeds its commit
 * timeout, so a commit that reaches a former coordinator times out, and Spring's default error handler delivers the record again.
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@ImportAutoConfiguration(KafkaAutoConfiguration.class)
public class MessageService {
  public static void main(String[] args) {
    SpringApplication application = new SpringApplication(MessageService.class);
    application.setDefaultProperties(Map.of(
        "spring.application.name", "message-service",
        "spring.kafka.bootstrap-servers", Environment.required("BOOTSTRAP"),
        "spring.kafka.listener.ack-mode", "record",
        "spring.kafka.consumer.auto-offset-reset", "earliest",
        "spring.kafka.consumer.heartbeat-interval", "10s",
        "spring.kafka.consumer.properties.retry.backoff.ms", "4000",
        "spring.kafka.consumer.properties.retry.backoff.max.ms", "4000"));
    application.run(args);
  }

  @Bean
  ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>> containerCustomizer() {
    return container -> container.getContainerProperties().setSyncCommitTimeout(Duration.ofSeconds(3));
  }

  @KafkaListener(topics = "${TOPIC}", groupId = "${GROUP}")
  void onMessage(ConsumerRecord<String, String> record) {
    Environment.insert(record);
  }
}
