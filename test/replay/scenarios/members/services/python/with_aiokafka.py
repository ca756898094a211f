"""A service that uses aiokafka. Most errors end the process. Python's default layout has no timestamps."""

import asyncio
import json
import logging

import shop
from aiokafka import AIOKafkaConsumer
from aiokafka.errors import CommitFailedError

logging.basicConfig(level=logging.INFO)


async def main() -> None:
    async with AIOKafkaConsumer(shop.TOPIC, **shop.settings()) as consumer:
        async for message in consumer:
            json.loads(message.value)
            await asyncio.to_thread(shop.query, f"/store?partition={message.partition}")
            try:
                await consumer.commit()
            except CommitFailedError:
                logging.exception("Could not commit")


asyncio.run(main())
