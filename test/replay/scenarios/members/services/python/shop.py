"""What the Python services share."""

import os
import urllib.request

BOOTSTRAP, GROUP, TOPIC = os.environ["BOOTSTRAP"], os.environ["GROUP"], os.environ["TOPIC"]
DATABASE_URL = os.environ["DATABASE_URL"]


def query(path: str) -> str:
    with urllib.request.urlopen(DATABASE_URL + path) as response:
        return str(response.read().decode())


def settings() -> dict[str, object]:
    """Returns the settings with the names that kafka-python and aiokafka use."""
    found: dict[str, object] = {
        "bootstrap_servers": BOOTSTRAP,
        "group_id": GROUP,
        "enable_auto_commit": False,
        "auto_offset_reset": "earliest",
        "fetch_max_wait_ms": 3000,
    }
    for variable, key in {"SESSION_TIMEOUT_MS": "session_timeout_ms", "POLL_INTERVAL_MS": "max_poll_interval_ms"}.items():
        if variable in os.environ:
            found[key] = int(os.environ[variable])
    if "SASL_USER" in os.environ:
        found["security_protocol"], found["sasl_mechanism"] = "SASL_PLAINTEXT", "SCRAM-SHA-256"
        found["sasl_plain_username"], found["sasl_plain_password"] = os.environ["SASL_USER"], os.environ["SASL_PASSWORD"]
    return found
