"""Debian's chromium without a window, driven by its DevTools protocol: what a user sees, and what the page asked for.

It resolves no names and so reaches this machine only."""

import base64
import json
import os
import shutil
import signal
import subprocess
import tempfile

from cluster import start_child
from tests.lib.api import Api
from tests.lib.deadline import wait_for
from tests.lib.websocket import WebSocket

PROGRAM = "chromium-headless-shell"
FLAGS = ["--remote-debugging-port=0", "--remote-allow-origins=*", "--no-sandbox", "--disable-gpu", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-dev-shm-usage", "--hide-scrollbars",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
         "--ignore-certificate-errors"]  # the cluster's authority is not the machine's

KEYS = {"Tab": 9, "Enter": 13, " ": 32, "ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40}
# A browser that takes longer to close is killed, which does no harm.
CLOSE_SECONDS = 10


class ProtocolError(RuntimeError):
    """The browser rejected a command, as it does while a page is being replaced."""


class Browser:
    """One profile; pages share their cookies."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="pintle-browser-")
        self.child = start_child([PROGRAM, *FLAGS, f"--user-data-dir={self.folder}", "about:blank"], stdin=subprocess.DEVNULL,
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
        try:
            port, self.path = wait_for("the browser", self.place)
        except BaseException:
            self.kill()
            raise
        self.address = f"127.0.0.1:{port}"

    def place(self):
        """[port, path] of its own socket, once it says them."""
        try:
            with open(os.path.join(self.folder, "DevToolsActivePort"), encoding="ascii") as f:
                lines = f.read().split()
        except FileNotFoundError:
            return None
        return lines if len(lines) == 2 else None

    def open(self, url, **options):
        target = Api(f"http://{self.address}").must("PUT", "/json/new?about:blank")
        return Page(self.address, target["id"], url, **options)

    def close(self):
        """Debian's program is a script that waits for the browser, which a signal to the script would not end."""
        try:
            with WebSocket(f"http://{self.address}", self.path) as socket:
                socket.send(json.dumps({"id": 1, "method": "Browser.close"}))
                self.child.wait(CLOSE_SECONDS)
        except (OSError, subprocess.TimeoutExpired):
            pass
        self.kill()

    def kill(self):
        """Whatever is left of its session."""
        try:
            os.killpg(self.child.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        self.child.wait()
        shutil.rmtree(self.folder, ignore_errors=True)


class Page:
    """`width`, `height`: in CSS pixels. `dark`: what the user prefers."""

    def __init__(self, address, target, url, width=1200, height=900, dark=False, scale=1):
        self.socket = WebSocket(f"http://{address}", f"/devtools/page/{target}")
        self.last = 0
        self.requests, self.complaints = [], []  # URLs; what the console has said
        for domain in ("Page", "Runtime", "Network", "Log"):
            self.ask(f"{domain}.enable")
        self.resize(width, height, scale)
        self.ask("Emulation.setEmulatedMedia",
                 features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])
        self.go(url)

    def go(self, url):
        self.ask("Page.navigate", url=url)
        self.wait("the page to be loaded", "document.readyState === 'complete' && location.href !== 'about:blank'")

    def resize(self, width, height, scale=1):
        self.ask("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=scale, mobile=width < 600)

    def ask(self, method, **parameters):
        self.last += 1
        self.socket.send(json.dumps({"id": self.last, "method": method, "params": parameters}))
        while True:
            message = json.loads(self.socket.message())
            if message.get("id") == self.last:
                if "error" in message:
                    raise ProtocolError(f"{method}: {message['error']}")
                return message["result"]
            self.note(message.get("method"), message.get("params", {}))

    def note(self, event, facts):
        if event == "Network.requestWillBeSent":
            self.requests.append(facts["request"]["url"])
        elif event == "Runtime.exceptionThrown":
            self.complaints.append(facts["exceptionDetails"].get("exception", {}).get("description", str(facts)))
        elif event == "Runtime.consoleAPICalled" and facts["type"] in ("error", "warning"):
            self.complaints.append(str(facts["args"]))
        elif event == "Log.entryAdded" and facts["entry"]["level"] in ("error", "warning"):
            self.complaints.append(f"{facts['entry']['text']} {facts['entry'].get('url', '')}")

    def run(self, script):
        """The value of an expression; promises are waited for."""
        result = self.ask("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True, userGesture=True)
        if "exceptionDetails" in result:
            raise RuntimeError(f"{script}: {result['exceptionDetails']}")
        return result["result"].get("value")

    def read(self, script):
        """Like run, for a script without side effects: it is repeated if a navigation interrupts it."""
        def attempt():
            try:
                return [self.run(script)]
            except ProtocolError:
                return None
        return wait_for("the page to accept a script", attempt)[0]

    def wait(self, what, script):
        return wait_for(what, lambda: self.read(script))

    def text(self, selector="body"):
        """As it is seen: what is hidden is not in it."""
        return self.read(f"[...document.querySelectorAll({json.dumps(selector)})].map((node) => node.checkVisibility() ? node.innerText : '').join('\\n')")

    def press(self, key):
        text = {"Enter": "\r", " ": " "}.get(key)
        facts = {"key": key, "code": "Space" if key == " " else key, "windowsVirtualKeyCode": KEYS[key]}
        self.ask("Input.dispatchKeyEvent", type="keyDown" if text else "rawKeyDown", **facts, **({"text": text} if text else {}))
        self.ask("Input.dispatchKeyEvent", type="keyUp", **facts)

    def picture(self, path):
        data = self.ask("Page.captureScreenshot", format="png")["data"]
        with open(path, "wb") as f:
            f.write(base64.b64decode(data))

    def close(self):
        self.ask("Page.close")
        self.socket.socket.close()
