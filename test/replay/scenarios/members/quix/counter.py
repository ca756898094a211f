"""Runs a stateful Quix Streams application with default settings. ../README.md describes its commands."""
import os
import sys
import threading

from confluent_kafka import TopicPartition
from quixstreams import Application, State


def count(_: bytes, state: State) -> None:
    state.set("count", state.get("count", 0) + 1)


def execute_commands() -> None:
    for line in sys.stdin:
        command, *partitions = line.split()
        if command == "stop":
            app.stop()
            return
        # Quix Streams has no public way to pause a partition.
        action = {"pause": app._consumer.pause, "resume": app._consumer.resume}[command]
        action([TopicPartition(topic, int(p)) for p in partitions])
        print("ok", flush=True)
    os._exit(0)  # without leaving the group


bootstrap, group = sys.argv[1:3]
_, topic, state_dir = sys.stdin.readline().split()
app = Application(broker_address=bootstrap, consumer_group=group, state_dir=state_dir)
app.dataframe(app.topic(topic, value_deserializer="bytes")).update(count, stateful=True)
threading.Thread(target=execute_commands, daemon=True).start()
print("ok", flush=True)
app.run()
print("ok", flush=True)
