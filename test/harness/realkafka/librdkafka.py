"""A member of a consumer group by librdkafka, told what to do on standard input: one answer line a request line.

    python3 librdkafka.py BOOTSTRAP GROUP CLIENT_ID

    set KEY VALUE    a setting of the next start
    start TOPIC...   joins the group
    assign N         the next start assigns N partitions of each topic to the client, without joining the group
    commit MS        commits each message MS later, while the client continues to poll
    fail PARTITION OFFSET  processing this message fails, and the member leaves the group
    retry PARTITION OFFSET  processing this message always fails, and the member seeks back to it
    at PARTITION OFFSET MS [exit|close]  this message, or with "* *" every message, takes MS milliseconds. The handler then
                     succeeds, or the process exits, or the consumer is closed
    await            responds when the consumer has been closed
    work MS          from now on each message takes MS milliseconds
    pause TOPIC      pauses the assigned partitions of a topic
    metadata BYTES   from now on commits carry that much metadata
    busy MS          a message takes so long: the client does not poll meanwhile
    journal FILE MS  each message takes so long; FILE gets "NOW PARTITION TIMESTAMP" of it, and with 0 of a new partition
    stop             leaves the group

When the input ends the program ends at once, as if it crashed.
"""
import os
import queue
import sys
import threading
import time
from collections import deque

from confluent_kafka import Consumer, Message, TopicPartition

bootstrap, group, client = sys.argv[1:4]
settings = {"bootstrap.servers": bootstrap, "group.id": group, "client.id": client, "topic.metadata.refresh.interval.ms": 1000}
busy = queue.Queue()
ended = threading.Event()
journal, work = None, 0
manual_partitions: int = 0
commit_delay: float | None = None
failing: tuple[int, int] | None = None
retried: tuple[int, int] | None = None
special: list[str] = []
paused: queue.Queue[str] = queue.Queue()
metadata: str = ""


def note(partition, timestamp):
    journal.write(f"{time.time_ns() // 1000000} {partition} {timestamp}\n")


def assigned(_, partitions):
    for p in partitions:
        note(p.partition, 0)


def poll(topics):
    consumer = Consumer(settings)
    if manual_partitions:
        consumer.assign([TopicPartition(t, p) for t in topics for p in range(manual_partitions)])
    else:
        consumer.subscribe(topics, **({"on_assign": assigned} if journal else {}))
    due: deque[tuple[float, Message]] = deque()
    while not ended.is_set():
        if not busy.empty():
            time.sleep(busy.get() / 1000)
        if not paused.empty():
            topic = paused.get()
            consumer.pause([p for p in consumer.assignment() if p.topic == topic])
        while due and due[0][0] <= time.monotonic():
            done = due.popleft()[1]
            consumer.commit(offsets=[TopicPartition(done.topic(), done.partition(), done.offset() + 1, metadata=metadata)])
        message = consumer.poll(0.1)
        if message is None or message.error():
            continue
        if (message.partition(), message.offset()) == failing:
            break
        if (message.partition(), message.offset()) == retried:
            time.sleep(work)
            consumer.seek(TopicPartition(message.topic(), message.partition(), message.offset()))
            continue
        action = special
        if action[:2] in (["*", "*"], [str(message.partition()), str(message.offset())]):
            time.sleep(int(action[2]) / 1000)
            if "exit" in action:
                os._exit(1)
            if "close" in action:
                break
        if commit_delay is not None:
            due.append((time.monotonic() + commit_delay, message))
        if journal:
            note(message.partition(), message.timestamp()[1])
        time.sleep(work)
    consumer.close()


poller = None
for line in sys.stdin:
    request, *words = line.split()
    if request == "set":
        settings[words[0]] = words[1]
    elif request == "start":
        ended.clear()
        poller = threading.Thread(target=poll, args=(words,), daemon=True)
        poller.start()
    elif request == "assign":
        manual_partitions = int(words[0])
    elif request == "commit":
        commit_delay = int(words[0]) / 1000
    elif request == "fail":
        failing = int(words[0]), int(words[1])
    elif request == "retry":
        retried = int(words[0]), int(words[1])
    elif request == "at":
        special = words
    elif request == "await":
        poller.join()
    elif request == "work":
        work = int(words[0]) / 1000
    elif request == "pause":
        paused.put(words[0])
    elif request == "metadata":
        metadata = "m" * int(words[0])
    elif request == "busy":
        busy.put(int(words[0]))
    elif request == "journal":
        journal, work = open(words[0], "w", buffering=1), int(words[1]) / 1000
    elif request == "stop":
        ended.set()
        poller.join()
    print("ok", flush=True)
os._exit(0)
