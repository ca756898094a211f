"""Runs a stateful Quix Streams application with default settings. ../README.md describes its commands."""
import os
import sys
import threading

from quixstreams import Application, State


def count(_: bytes, state: State) -> None:
    state.set("count", state.get("count", 0) + 1)


def await_stop() -> None:
    if not sys.stdin.readline():
        os._exit(0)  # without leaving the group
    app.stop()


bootstrap, group = sys.argv[1:3]
_, topic, state_dir = sys.stdin.readline().split()
app = Application(broker_address=bootstrap, consumer_group=group, state_dir=state_dir)
app.dataframe(app.topic(topic, value_deserializer="bytes")).update(count, stateful=True)
threading.Thread(target=await_stop, daemon=True).start()
print("ok", flush=True)
app.run()
print("ok", flush=True)
