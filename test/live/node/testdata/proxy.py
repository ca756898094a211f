"""Stands in for a mesh proxy: the pod reaches Kafka only through it. It fails once a file in /scratch tells it to."""

import os
import socket
import sys
import threading
import time


def copy(source: socket.socket, target: socket.socket) -> None:
    while data := source.recv(65536):
        target.sendall(data)
    target.shutdown(socket.SHUT_WR)


def serve() -> None:
    listener = socket.create_server(("127.0.0.1", 9095))
    while True:
        client, _ = listener.accept()
        broker = socket.create_connection(("10.244.0.1", 9096))
        for pair in (client, broker), (broker, client):
            threading.Thread(target=copy, args=pair, daemon=True).start()


def fail_if_told() -> None:
    if os.path.exists("/scratch/leak"):
        hoard = [bytearray(b"x" * 2**20) for _ in range(1000)]
        print(f"allocated {len(hoard)} MiB")
    if os.path.exists("/scratch/fail"):
        sys.exit("the workload certificate has expired")


fail_if_told()
threading.Thread(target=serve, daemon=True).start()
while True:
    time.sleep(1)
    fail_if_told()
