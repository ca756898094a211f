package backoffice;

import java.util.List;
import java.util.Properties;
import java.util.Random;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A Java producer that sends three profile updates per second. KEY_FIELD selects the key, which is "user" or "country". */
public final class ProfilePublisher {
  private static final Logger log = LoggerFactory.getLogger(ProfilePublisher.class);
  private static final double DOMESTIC_SHARE = 0.8;
  private static final List<String> ABROAD = List.of("GB", "DE", "FR", "CA", "BR", "IN", "JP", "AU", "MX", "ES", "IT");

  private ProfilePublisher() {}

  public static void main(String[] args) throws InterruptedException {
    Environment.logAtInfo();
    Properties p = new Properties();
    p.put("bootstrap.servers", Environment.required("BOOTSTRAP"));
    p.put("client.id", "profile-service");
    KafkaProducer<String, String> producer = new KafkaProducer<>(p, new StringSerializer(), new StringSerializer());
    Runtime.getRuntime().addShutdownHook(new Thread(producer::flush));
    boolean byCountry = Environment.required("KEY_FIELD").equals("country");
    Random random = new Random();
    while (true) {
      String user = "user-" + (100_000 + random.nextInt(900_000));
      String country = random.nextDouble() < DOMESTIC_SHARE ? "US" : ABROAD.get(random.nextInt(ABROAD.size()));
      String value = "{\"user\":\"%s\",\"country\":\"%s\"}".formatted(user, country);
      producer.send(new ProducerRecord<>(Environment.required("TOPIC"), byCountry ? country : user, value), (metadata, e) -> {
        if (e != null) {
          log.error("Could not publish the profile of {}", user, e);
        }
      });
      Thread.sleep(333);
    }
  }
}
