"""Celery's broker and results are files, so the tests need no further server."""

import os

_directory = os.environ["APP_DIRECTORY"]

broker_url = "filesystem://"
broker_transport_options = {
    "data_folder_in": f"{_directory}/queue",
    "data_folder_out": f"{_directory}/outbox",  # the test moves each complete message to the queue
    "control_folder": f"{_directory}/control",
    "polling_interval": 0.05,
}
result_backend = f"file://{_directory}/results"
worker_enable_remote_control = False
worker_prefetch_multiplier = 100
