"""A FastStream service whose two subscribers have different topics and the same group ID."""

import asyncio
import os
import urllib.request

from faststream import AckPolicy, Context, FastStream
from faststream.kafka import KafkaBroker

DATABASE_URL, GROUP, TOPIC = os.environ["DATABASE_URL"], os.environ["GROUP"], os.environ["TOPIC"]

broker = KafkaBroker(os.environ["BOOTSTRAP"])
app = FastStream(broker)


def store(topic: str, offset: int) -> None:
    with urllib.request.urlopen(f"{DATABASE_URL}/store?partition={topic}&offset={offset}") as response:
        response.read()


@broker.subscriber(TOPIC, group_id=GROUP, auto_offset_reset="earliest", ack_policy=AckPolicy.ACK)
def on_first(offset: int = Context("message.raw_message.offset")) -> None:
    store("first", offset)


@broker.subscriber(TOPIC + "-other", group_id=GROUP, auto_offset_reset="earliest", ack_policy=AckPolicy.ACK)
def on_other(offset: int = Context("message.raw_message.offset")) -> None:
    store("other", offset)


if __name__ == "__main__":
    asyncio.run(app.run())
