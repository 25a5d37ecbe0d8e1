"""A shop whose checkout depends on a flag. OpenFeature's flagd provider loads and watches the flags."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import groupby
from pathlib import Path
from time import time

from openfeature import api
from openfeature.contrib.provider.flagd import FlagdProvider
from openfeature.event import ProviderEvent

CHECKOUTS = {"classic": "three steps", "one-page": "one step"}  # "express" is not built yet
REVISION_FILE = Path("/etc/flags/..revision")  # written by the sidecar

flags = api.get_client()
history = []
revision = ""
loaded_at = 0


def read_flag():
    return flags.get_string_value("checkout", "classic")


def record_load(_event):
    global revision, loaded_at
    loaded_at = int(time())
    history.append(read_flag())
    revision = REVISION_FILE.read_text() if REVISION_FILE.exists() else ""


def answer(path):
    if path == "/revision":
        return 200, revision
    if path == "/loaded-at":
        return 200, str(loaded_at)
    if path == "/history":
        return 200, " > ".join(value for value, _ in groupby(history))
    page = CHECKOUTS.get(read_flag())
    return (200, page) if page else (500, "no such checkout")


class Shop(BaseHTTPRequestHandler):
    def do_GET(self):
        status, text = answer(self.path)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


api.set_provider_and_wait(FlagdProvider())
flags.add_handler(ProviderEvent.PROVIDER_CONFIGURATION_CHANGED, record_load)
record_load(None)
ThreadingHTTPServer(("", 8080), Shop).serve_forever()
