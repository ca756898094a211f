"""A kafka-python service that imitates the reported bug that DEFECT names."""

import logging
import os
import signal
import sys
import time

import shop
from kafka import ConsumerRebalanceListener, KafkaConsumer, OffsetAndMetadata, TopicPartition
from kafka.errors import KafkaError

logging.basicConfig(level=logging.INFO)
DEFECT = os.environ["DEFECT"]


class NoPartitionsError(Exception):
    pass


class Listener(ConsumerRebalanceListener):  # type: ignore[misc]
    is_idle = False

    def on_partitions_revoked(self, revoked: set[TopicPartition]) -> None:
        pass

    def on_partitions_assigned(self, assigned: set[TopicPartition]) -> None:
        self.is_idle = not assigned


def commit(consumer: KafkaConsumer, offsets: dict[TopicPartition, int]) -> None:
    try:
        consumer.commit({partition: OffsetAndMetadata(offset, "", -1) for partition, offset in offsets.items()})
    except KafkaError:
        logging.exception("Could not commit")


def consume(consumer: KafkaConsumer) -> None:
    listener = Listener()
    consumer.topics()  # see member.py
    consumer.subscribe([shop.TOPIC], listener=listener)
    while True:
        batches = consumer.poll(timeout_ms=100 if DEFECT == "sleeps" else 2000)
        if DEFECT == "needs-partitions" and listener.is_idle:
            raise NoPartitionsError(f"no partitions of {shop.TOPIC} were assigned")
        for partition, messages in batches.items():
            for message in messages:
                shop.query(f"/store?partition={message.partition}&offset={message.offset}")
            commit(consumer, {partition: messages[-1].offset + 1})
        if not batches and DEFECT == "sleeps":
            time.sleep(2)
        if not batches and DEFECT == "commits-ahead" and consumer.assignment():
            commit(consumer, {partition: consumer.position(partition) + 1 for partition in consumer.assignment()})


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        consumer = KafkaConsumer(**shop.settings())
        try:
            consume(consumer)
        except NoPartitionsError:
            logging.exception("Restarting the consumer")
        finally:
            consumer.close()
        time.sleep(5)


main()
