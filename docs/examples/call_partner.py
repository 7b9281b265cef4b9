"""Makes 20 calls to a partner. All copies together make at most five at a time. Try it with: python3 call_partner.py"""

import time
from concurrent.futures import ThreadPoolExecutor

from ticketing_locks import Locks

MAXIMUM = 30  # seconds for one call

locks = Locks()


def send(request: int) -> str:
    """Stands for your HTTP request, whose timeout must be shorter than MAXIMUM."""
    time.sleep(0.2)
    return f"answer {request}"


def call_partner(request: int) -> str:
    with locks.hold("partner-api", slots=5, wait=60, maximum=MAXIMUM):
        return send(request)


if __name__ == "__main__":
    with ThreadPoolExecutor(10) as threads:
        for answer in threads.map(call_partner, range(20)):
            print(answer)
