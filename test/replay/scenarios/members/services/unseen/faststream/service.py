"""A service that uses FastStream with its default logging. A failed message is consumed again, instead of being skipped."""

import asyncio
import os
import urllib.request

from faststream import AckPolicy, Context, FastStream
from faststream.kafka import KafkaBroker
from faststream.security import SASLScram256
from pydantic import BaseModel

DATABASE_URL = os.environ["DATABASE_URL"]

security = SASLScram256(os.environ["SASL_USER"], os.environ["SASL_PASSWORD"]) if "SASL_USER" in os.environ else None
broker = KafkaBroker(os.environ["BOOTSTRAP"], security=security)
app = FastStream(broker)


class Order(BaseModel):
    id: int


@broker.subscriber(
    os.environ["TOPIC"],
    group_id=os.environ["GROUP"],
    auto_offset_reset="earliest",
    ack_policy=AckPolicy.NACK_ON_ERROR,
    session_timeout_ms=int(os.environ.get("SESSION_TIMEOUT_MS", "10000")),
    fetch_max_wait_ms=3000,
)
def store(order: Order, partition: int = Context("message.raw_message.partition")) -> None:
    with urllib.request.urlopen(f"{DATABASE_URL}/store?partition={partition}") as response:
        response.read()


if __name__ == "__main__":
    asyncio.run(app.run())
