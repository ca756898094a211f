"""A static KIP-848 member that uses confluent-kafka. It logs every consumer error, and continues to poll."""

import logging
import os
import urllib.request

from confluent_kafka import Consumer

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
log = logging.getLogger("ingest")


def main() -> None:
    group, database = os.environ["GROUP"], os.environ["DATABASE_URL"]
    settings: dict[str, object] = {
        "bootstrap.servers": os.environ["BOOTSTRAP"],
        "group.id": group,
        "group.protocol": "consumer",
        "group.instance.id": group + "-0",
        "client.id": group + "-0",
        "auto.offset.reset": "earliest",
        "fetch.wait.max.ms": 3000,
    }
    consumer = Consumer(settings)
    consumer.subscribe([os.environ["TOPIC"]])
    log.info("Started")
    while True:
        message = consumer.poll(1.0)
        if message is None:
            continue
        if message.error():
            log.error("Consumer error: %s", message.error())
            continue
        with urllib.request.urlopen(f"{database}/store?partition={message.partition()}&offset={message.offset()}") as response:
            response.read()


main()
