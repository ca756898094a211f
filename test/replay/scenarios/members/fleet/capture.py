"""Writes five events per second with librdkafka. The arguments are BOOTSTRAP, TOPIC and the size of an event in bytes."""

import logging
import os
import signal
import sys
import threading
import time

from confluent_kafka import KafkaError, Message, Producer

logging.Formatter.converter = time.gmtime
logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
log = logging.getLogger("capture")
EVENTS_PER_SECOND = 5
REPORT_SECONDS = 30


def report(error: KafkaError | None, _: Message) -> None:
    if error is not None:
        log.error("Could not deliver an event: %s", error)


def main() -> None:
    bootstrap, topic, size = sys.argv[1:]
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    producer = Producer({"bootstrap.servers": bootstrap, "client.id": topic, "enable.idempotence": True, "logger": log})
    log.info("Started")
    events = 0
    while not stopping.is_set():
        producer.produce(topic, os.urandom(int(size)), key=str(events), on_delivery=report)
        producer.poll(0)
        events += 1
        if events % (EVENTS_PER_SECOND * REPORT_SECONDS) == 0:
            log.info("Accepted %d events, %d awaiting delivery", events, len(producer))
        time.sleep(1 / EVENTS_PER_SECOND)
    log.info("Stopped with %d undelivered events", producer.flush(30))


main()
