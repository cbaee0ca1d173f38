"""Starts `kubectl flow --web` and a headless Chromium that shows its page."""
import contextlib
import json
import os
import re
import shutil
import subprocess
from typing import Any, Callable, Iterator

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from waiting import eventually

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--hide-scrollbars",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


@contextlib.contextmanager
def page_server(*flags: str) -> Iterator[str]:
    """Yields the page's address."""
    with subprocess.Popen(["build/bin/flow", "--web", "--no-browser", *flags], stdout=subprocess.PIPE, text=True) as server:
        try:
            found = re.search(r"http://\S+", server.stdout.readline() if server.stdout else "")
            if not found:
                raise RuntimeError("kubectl flow --web printed no address")
            yield found[0]
        finally:
            server.terminate()


def wait_for(condition: Callable[[], Any], seconds: int = 20) -> Any:
    return eventually(condition, seconds, pause=0.2)


class Browser:
    def __init__(self) -> None:
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium") or "chromium"
        for flag in FLAGS + (["--no-sandbox"] if os.geteuid() == 0 else []):  # its sandbox refuses to run as root
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver") or "chromedriver"), options=options)
        self.emulate(1440, 900)

    def __enter__(self) -> "Browser":
        return self

    def __exit__(self, *_: object) -> None:
        self.driver.quit()

    def emulate(self, width: int, height: int, scheme: str = "light") -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 700})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})

    def hold(self, *questions: str) -> None:
        """From now on, and after a reload, the page gets no answer to these questions. Others that were held are answered."""
        script = f"window.held = {json.dumps(questions)};" + """
            window.realFetch ??= fetch;
            window.fetch = async (url, options) => {
                while (held.some((name) => url.startsWith(`api/${name}?`))) await new Promise((resolve) => setTimeout(resolve, 50));
                return realFetch(url, options);
            };"""
        self.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": script})
        self.run(script)

    def run(self, script: str, *arguments: Any) -> Any:
        return self.driver.execute_script(script, *arguments)

    def texts(self, selector: str) -> list[str]:
        """The text of each matching element that is displayed."""
        return self.run("return [...document.querySelectorAll(arguments[0])].filter((e) => e.getClientRects().length)"
                        ".map((e) => e.textContent)", selector)

    def wait_for_text(self, selector: str, pattern: str, seconds: int = 20) -> None:
        if not wait_for(lambda: any(re.search(pattern, text) for text in self.texts(selector)), seconds):
            raise AssertionError(f"no {selector} matches {pattern!r}: {self.texts(selector)}")

    def wait_for_count(self, selector: str, count: int) -> None:
        if not wait_for(lambda: len(self.texts(selector)) == count):
            raise AssertionError(f"wanted {count} of {selector}: {self.texts(selector)}")

    def click(self, selector: str, text: str = "") -> None:
        """Clicks the first matching element that contains the text, once there is one."""
        script = ("const found = [...document.querySelectorAll(arguments[0])].find((e) => e.textContent.includes(arguments[1]));"
                  "found?.click(); return Boolean(found)")
        if not wait_for(lambda: self.run(script, selector, text)):
            raise AssertionError(f"no {selector} contains {text!r}: {self.texts(selector)}")

    def press(self, *keys: str) -> None:
        webdriver.ActionChains(self.driver).send_keys(*keys).perform()

    def screenshot(self, path: str) -> None:
        self.driver.execute_async_script("requestAnimationFrame(() => setTimeout(arguments[0], 300))")
        self.driver.save_screenshot(path)
