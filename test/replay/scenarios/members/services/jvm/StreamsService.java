package shop;

import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;

/** A Kafka Streams service with the default exception handlers, which stop the client. */
public final class StreamsService {
  private StreamsService() {}

  public static void main(String[] args) throws InterruptedException {
    Shop.logAtInfo();
    Properties p = Shop.settings();
    p.put("application.id", Shop.required("GROUP"));
    p.put("commit.interval.ms", "5000");
    p.put("poll.ms", "1000");
    StreamsBuilder builder = new StreamsBuilder();
    builder
        .stream(Shop.required("TOPIC"), Consumed.with(Serdes.String(), Serdes.serdeFrom((topic, order) -> null, new Shop.OrderDeserializer())))
        .foreach((key, order) -> Shop.query("/store"));
    new KafkaStreams(builder.build(), p).start();
    Thread.currentThread().join();
  }
}
