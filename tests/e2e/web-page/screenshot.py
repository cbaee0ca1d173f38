#!/usr/bin/env -S PYTHONPATH=tests/tools /usr/bin/python3 -B
"""Makes docs/flow.png from the demo in a fresh sandbox. Run it from the top directory, with KUBECONFIG
set. It needs pngquant; the picture looks best with Debian's fonts-inter."""
import argparse
import subprocess

PICTURE = "docs/flow.png"

argparse.ArgumentParser(description=__doc__).parse_args()  # answers --help, also without Selenium
from browser import Browser, page_server  # noqa: E402

with page_server() as address, Browser() as page:
    page.driver.get(address)
    page.wait_for_count(".host", 5)
    page.wait_for_text("#diagnosis", "^Nothing stuck")
    page.click('.row[data-component="scheduler"]')
    page.screenshot(PICTURE)
subprocess.run(["pngquant", "--force", "--strip", "--nofs", "--output", PICTURE, "128", PICTURE], check=True)
