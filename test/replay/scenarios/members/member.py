"""Runs a kafka-python or aiokafka group member. README.md describes its commands."""

import asyncio
import logging
import os
import sys
import threading
import time

library, bootstrap, group, client = sys.argv[1:5]
settings: dict[str, object] = {"bootstrap_servers": bootstrap.split(","), "group_id": group, "client_id": client}
commit = ""
work = "0"
special: dict[tuple[int, int], str] = {}
stopped = threading.Event()


def handle(partition: int, offset: int) -> int:
    """Processes a message, and returns the offset to commit. With aiokafka, this blocks the event loop."""
    action = special.get((partition, offset), work)
    if action == "fail":
        os._exit(1)
    time.sleep(int(action) / 1000)
    return offset if commit == "same" else offset + 1


def kafka_python(topics: list[str]) -> None:
    from kafka import KafkaConsumer, OffsetAndMetadata
    from kafka.errors import KafkaError

    consumer = KafkaConsumer(*topics, **settings)
    has_metadata = False
    while not stopped.is_set():
        try:
            # Fetch metadata before joining. Late metadata triggers a rejoin, and if poll times out during that rejoin,
            # kafka-python 3.0.13 never resumes its heartbeats. The fetch fails if it picks a broker that just died.
            if not has_metadata:
                consumer.topics()
                has_metadata = True
            polled = consumer.poll(timeout_ms=1000)
        except KafkaError:  # an uncaught error would end this thread, and the member would silently stop consuming
            logging.exception("poll")
            time.sleep(1)
            continue
        for partition, messages in polled.items():
            for message in messages:
                offset = handle(message.partition, message.offset)
                try:
                    if commit:
                        consumer.commit({partition: OffsetAndMetadata(offset, "", -1)})
                except KafkaError:
                    logging.exception("commit")
    consumer.close()


async def aiokafka(topics: list[str]) -> None:
    from aiokafka import AIOKafkaConsumer
    from aiokafka.errors import KafkaError

    async with AIOKafkaConsumer(*topics, **settings) as consumer:
        while not stopped.is_set():
            for partition, messages in (await consumer.getmany(timeout_ms=1000)).items():
                for message in messages:
                    offset = handle(message.partition, message.offset)
                    try:
                        if commit:
                            await consumer.commit({partition: offset})
                    except KafkaError:
                        logging.exception("commit")


def consume(topics: list[str]) -> None:
    if library == "aiokafka":
        asyncio.run(aiokafka(topics))
    else:
        kafka_python(topics)


def parse(value: str) -> str | int | bool:
    return int(value) if value.isdigit() else {"true": True, "false": False}.get(value, value)


logging.basicConfig(format="%(asctime)s %(message)s")
for line in sys.stdin:
    response = "ok"
    match line.split():
        case ["set", key, value]:
            settings[key.replace(".", "_")] = parse(value)
        case ["commit", mode]:
            commit = mode
        case ["work", ms]:
            work = ms
        case ["at", partition, offset, action]:
            special[int(partition), int(offset)] = action
        case ["start", *topics]:
            poller = threading.Thread(target=consume, args=(topics,))
            poller.start()
        case ["stop"]:
            stopped.set()
            poller.join()
        case _:
            response = "error unknown command"
    print(response, flush=True)
os._exit(0)  # without leaving the group
