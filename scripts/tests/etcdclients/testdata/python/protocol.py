"""What the two Python stories share: their settings, and how they talk to the test (see doc.go)."""

import os
import sys
import traceback
from urllib.parse import urlsplit

ENDPOINT = os.environ["STORY_ENDPOINTS"].split(",")[0]
CA_FILE = os.environ["STORY_CA_FILE"]
PASSWORD = os.environ["STORY_PASSWORD"]

# Seconds to wait for something that must happen, and for something that a library is known not to report.
TIMEOUT = 60
SILENCE = 3

MIB = bytes(range(256)) * 4096
TOO_LARGE = bytes(7 << 18)


def address(url):
    """Returns the arguments host and port of both libraries."""
    parts = urlsplit(url)
    return {"host": parts.hostname, "port": parts.port}


def lacking(names, *words):
    """Returns the outcome of a step whose feature is missing, unless one of the library's names suggests otherwise."""
    public = [name for name in names if not name.startswith("_")]
    found = [name for name in public if any(word in name.lower() for word in words)]
    return f"the library has {found}" if found else "lacking"


def parse(story, line):
    """Returns the method and the arguments for a line from the test. All steps named news-… are the method news."""
    step, *arguments = line.split()
    name = "news" if step.startswith("news-") else step.replace("-", "_")
    return getattr(story, name), arguments


def report(outcome):
    """Prints an outcome, which is one value or a tuple of them."""
    values = outcome if isinstance(outcome, tuple) else (outcome,)
    print(" ".join(text(value) for value in values), flush=True)


def report_failure(error):
    traceback.print_exc(file=sys.stderr)
    report(f"failed: {error!r}".replace("\n", " "))


def text(value):
    if value is None:
        return "missing"
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, bytes):
        return value.decode()
    if isinstance(value, list):
        return ",".join(text(item) for item in value)
    return str(value)
