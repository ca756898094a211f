"""A librdkafka consumer that fails as its messages tell it to. Each message is one word."""

import http.server
import logging
import os
import signal
import socket
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Message, TopicPartition

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s")
log = logging.getLogger("shop")

if os.path.exists("/app/needs-database"):
    DATABASE_URL = os.environ["DATABASE_URL"]
POOL_SIZE = int(os.environ.get("POOL_SIZE", "4"))
GROUP = os.environ.get("GROUP_ID") or sys.argv[1].removeprefix("--group=")


class Health(http.server.BaseHTTPRequestHandler):
    polled_at = time.monotonic()
    fails_at = polled_at + float(os.environ.get("HEALTHY_SECONDS", "inf"))

    def do_GET(self) -> None:
        now = time.monotonic()
        self.send_response(200 if now < min(Health.polled_at + 10, Health.fails_at) else 503)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


def handle(consumer: Consumer, message: Message) -> None:
    word = message.value().decode()
    if word == "oom":
        hoard = [bytearray(b"x" * 2**20) for _ in range(1000)]
        log.info("Allocated %d MiB", len(hoard))
    elif word == "fail":
        raise ValueError("cannot process an invoice without a currency")
    elif word == "hang":
        time.sleep(86400)
    elif word == "retry":
        log.error("Could not process %s [%d] at offset %d", message.topic(), message.partition(), message.offset())
        time.sleep(2)
        consumer.seek(TopicPartition(message.topic(), message.partition(), message.offset()))
        return
    try:
        consumer.commit(message, asynchronous=False)
    except KafkaException as error:  # a message that was fetched just before its ACL was deleted
        log.error("Commit failed: %s", error)
    if word == "unhealthy":
        Health.fails_at = 0
    elif word == "fill":
        with open("/scratch/data", "wb") as file:
            file.write(b"x" * 4 * 2**20)


def main() -> None:
    signal.signal(signal.SIGTERM, signal.SIG_IGN if "IGNORES_TERM" in os.environ else lambda *_: sys.exit())
    signal.signal(signal.SIGALRM, lambda *_: sys.exit())
    signal.alarm(int(os.environ.get("RUN_SECONDS", "0")))
    if "HEALTH_PORT" in os.environ:
        server = http.server.HTTPServer(("", int(os.environ["HEALTH_PORT"])), Health)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    settings = {
        "bootstrap.servers": os.environ["BOOTSTRAP"],
        "group.id": GROUP,
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
        "fetch.wait.max.ms": 3000,
        "max.poll.interval.ms": 900000,
        "group.protocol": os.environ.get("GROUP_PROTOCOL", "classic"),
    }
    if "AUTHENTICATES" in os.environ:
        settings |= {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": GROUP, "sasl.password": GROUP}
    if "POD_NAME_AS" in os.environ:
        settings[os.environ["POD_NAME_AS"]] = socket.gethostname()
    consumer = Consumer(settings)
    consumer.subscribe([os.environ.get("TOPIC", GROUP)])
    log.info("Started")
    try:
        while True:
            message = consumer.poll(1.0)
            Health.polled_at = time.monotonic()
            if message is not None and message.error():
                log.error("Consumer error: %s", message.error())
            elif message is not None:
                handle(consumer, message)
    except SystemExit:
        consumer.close()


main()
