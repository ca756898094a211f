package shop;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.Objects;
import org.apache.camel.Exchange;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.kafka.KafkaComponent;
import org.apache.camel.component.kafka.KafkaConfiguration;
import org.apache.camel.component.kafka.KafkaConstants;
import org.apache.camel.component.kafka.consumer.DefaultKafkaManualCommitFactory;
import org.apache.camel.component.kafka.consumer.KafkaManualCommit;
import org.apache.camel.main.Main;
import org.apache.camel.model.dataformat.JsonLibrary;

/** A service that uses Apache Camel with its default error handler. With breakOnFirstError, a failed message is retried. */
public final class CamelService extends RouteBuilder {
  public record Order(int id) {}

  private final String database = required("DATABASE_URL");

  public static void main(String[] args) throws Exception {
    Main main = new Main();
    main.configure().addRoutesBuilder(new CamelService());
    System.exit(main.run(args));
  }

  @Override
  public void configure() {
    KafkaComponent kafka = getContext().getComponent("kafka", KafkaComponent.class);
    kafka.setKafkaManualCommitFactory(new DefaultKafkaManualCommitFactory());
    KafkaConfiguration config = kafka.getConfiguration();
    config.setBrokers(required("BOOTSTRAP"));
    config.setGroupId(required("GROUP"));
    config.setFetchWaitMaxMs(3000);
    config.setSessionTimeoutMs(Integer.valueOf(System.getenv().getOrDefault("SESSION_TIMEOUT_MS", "45000")));
    if (System.getenv("SASL_USER") != null) {
      config.setSecurityProtocol("SASL_PLAINTEXT");
      config.setSaslMechanism("SCRAM-SHA-256");
      config.setSaslJaasConfig("org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
          .formatted(required("SASL_USER"), required("SASL_PASSWORD")));
    }

    from("kafka:" + required("TOPIC") + "?autoOffsetReset=earliest&autoCommitEnable=false&allowManualCommit=true&breakOnFirstError=true")
        .unmarshal().json(JsonLibrary.Jackson, Order.class)
        .process(this::store)
        .process(exchange -> exchange.getIn().getHeader(KafkaConstants.MANUAL_COMMIT, KafkaManualCommit.class).commit());
  }

  private void store(Exchange exchange) throws IOException {
    int partition = exchange.getIn().getHeader(KafkaConstants.PARTITION, Integer.class);
    try (InputStream in = URI.create(database + "/store?partition=" + partition).toURL().openStream()) {
      in.readAllBytes();
    }
  }

  private static String required(String name) {
    return Objects.requireNonNull(System.getenv(name), name + " is not set");
  }
}
