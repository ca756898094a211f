package shop;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

/** A Spring Boot service with one listener, which retries a failed message until it succeeds. */
@SpringBootConfiguration(proxyBeanMethods = false)
@ImportAutoConfiguration(KafkaAutoConfiguration.class)
public class SpringService {
  public static void main(String[] args) {
    Map<String, Object> properties = new HashMap<>();
    Shop.settings().forEach((key, value) -> properties.put("spring.kafka.consumer.properties." + key, value));
    properties.put("spring.kafka.bootstrap-servers", Shop.required("BOOTSTRAP"));
    properties.put("spring.kafka.consumer.value-deserializer", Shop.OrderDeserializer.class.getName());
    SpringApplication application = new SpringApplication(SpringService.class);
    application.setDefaultProperties(properties);
    application.run(args);
  }

  @Bean
  DefaultErrorHandler errorHandler() {
    return new DefaultErrorHandler(new FixedBackOff(2000, FixedBackOff.UNLIMITED_ATTEMPTS));
  }

  @KafkaListener(topics = "${TOPIC}", groupId = "${GROUP}")
  void onOrder(ConsumerRecord<String, Shop.Order> record) {
    Shop.query("/store?partition=" + record.partition());
  }
}
