"""A service that uses confluent-kafka, and therefore librdkafka. It retries a failed message."""

import json
import logging
import os
import signal
import sys
import threading
import time

import shop
from confluent_kafka import Consumer, KafkaException, Message, TopicPartition

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
log = logging.getLogger("orders")
DEFECT = os.environ.get("DEFECT")


def settings() -> dict[str, object]:
    found: dict[str, object] = {
        "bootstrap.servers": shop.BOOTSTRAP,
        "group.id": shop.GROUP,
        "client.id": shop.GROUP + "-1",
        "enable.auto.commit": False,
        "auto.offset.reset": os.environ.get("OFFSET_RESET", "earliest").replace("none", "error"),
        "fetch.wait.max.ms": 3000,
    }
    for variable, key in {"SESSION_TIMEOUT_MS": "session.timeout.ms", "POLL_INTERVAL_MS": "max.poll.interval.ms"}.items():
        if variable in os.environ:
            found[key] = os.environ[variable]
    if "MAX_RESPONSE_BYTES" in os.environ:
        found["receive.message.max.bytes"], found["fetch.max.bytes"] = os.environ["MAX_RESPONSE_BYTES"], 1_000_000
    if "SASL_USER" in os.environ:
        found["security.protocol"], found["sasl.mechanism"] = "SASL_PLAINTEXT", "SCRAM-SHA-256"
        found["sasl.username"], found["sasl.password"] = os.environ["SASL_USER"], os.environ["SASL_PASSWORD"]
    if "TLS" in os.environ:
        found["security.protocol"] = "SSL"
    return found


def refresh_rates() -> None:
    while True:
        try:
            shop.query("/rates")
        except OSError:
            log.exception("Could not refresh the exchange rates")
        time.sleep(2)


def handle(consumer: Consumer, message: Message) -> None:
    topic, partition, offset = message.topic(), message.partition(), message.offset()
    try:
        json.loads(message.value())
        response = shop.query(f"/store?partition={partition}")
    except (OSError, ValueError):
        log.exception("Could not process %s [%d] at offset %d", topic, partition, offset)
        time.sleep(1)
        consumer.seek(TopicPartition(topic, partition, offset))
        return
    metadata = "m" * 5000 if response == "annotate" else ""
    committed = offset if DEFECT == "commits-last" else offset + 1
    try:
        consumer.commit(offsets=[TopicPartition(topic, partition, committed, metadata)], asynchronous=False)
    except KafkaException as e:
        log.error("%s", e)
    if response == "pause":
        consumer.pause([TopicPartition(topic, partition)])


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    threading.Thread(target=refresh_rates, daemon=True).start()
    consumer = Consumer(settings())
    consumer.subscribe([shop.TOPIC])
    last_message = float("inf")
    try:
        while True:
            if DEFECT == "stalls-when-idle" and time.monotonic() > last_message + 15:
                time.sleep(0.5)
                continue
            message = consumer.poll(1.0)
            if message is None:
                continue
            last_message = time.monotonic()
            if message.error():
                log.error("Consumer error: %s", message.error())
            else:
                handle(consumer, message)
    finally:
        consumer.close()


main()
