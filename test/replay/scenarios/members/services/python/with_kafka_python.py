"""A service that uses kafka-python. Most errors end the process. Python's default layout has no timestamps."""

import json
import logging

import shop
from kafka import KafkaConsumer, OffsetAndMetadata, TopicPartition
from kafka.errors import KafkaError

logging.basicConfig(level=logging.INFO)


def main() -> None:
    consumer = KafkaConsumer(shop.TOPIC, value_deserializer=json.loads, **shop.settings())
    consumer.topics()  # see member.py
    for message in consumer:
        response = shop.query(f"/store?partition={message.partition}")
        metadata = "m" * 5000 if response == "annotate" else ""
        try:
            consumer.commit({TopicPartition(message.topic, message.partition): OffsetAndMetadata(message.offset + 1, metadata, -1)})
        except KafkaError:
            logging.exception("Could not commit")


main()
