"""The librdkafka counterpart of test/jvm/SteadyProducers.java, with the same arguments and commands."""
import os
import random
import sys
import threading
import time

from confluent_kafka import KafkaException, Producer

loads = {}


def run(name, topic):
    producer = Producer({
        "bootstrap.servers": sys.argv[1], "client.id": name, "security.protocol": "SASL_SSL", "ssl.ca.location": sys.argv[2],
        "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": topic, "sasl.password": "secret",
    })
    while load := loads.get(name):
        rate, size, keys = load
        burst = max(1, rate // 10)
        try:
            for _ in range(burst):
                producer.produce(topic, os.urandom(size), f"key-{random.randrange(keys)}" if keys else None)
        except (BufferError, KafkaException) as error:
            print(topic, error, file=sys.stderr)
        producer.poll(0)
        time.sleep(burst / rate)
    producer.flush(1)


for line in sys.stdin:
    command, name, *rest = line.split()
    if command == "stop":
        del loads[name]
    else:
        is_new = name not in loads
        loads[name] = [int(word) for word in rest[1:]]
        if is_new:
            threading.Thread(target=run, args=(name, rest[0]), daemon=True).start()
    print("ok", flush=True)
