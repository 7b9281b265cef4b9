"""Reads cases from a JSON file, and prints the ticks that cronsim finds after each time, as Unix seconds."""

import faulthandler
import json
import sys
from datetime import datetime
from zoneinfo import ZoneInfo

from cronsim import CronSim


def ticks(case):
    start = datetime.fromtimestamp(case["From"], ZoneInfo(case["Zone"]))
    found = []
    for tick in CronSim(case["Schedule"], start):
        found.append(int(tick.timestamp()))
        if found[-1] > case["Until"]:
            return found
    return found


faulthandler.dump_traceback_later(120, exit=True)
with open(sys.argv[1]) as cases:
    json.dump([ticks(case) for case in json.load(cases)], sys.stdout)
