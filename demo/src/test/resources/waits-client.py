#!/usr/bin/env python3
"""waits-client.py ADDRESS: sends HTTP requests until SIGTERM, and prints the longest time between two answers."""

import asyncio
import collections
import signal
import sys
import time

PERIOD_SECONDS = 0.05
TIMEOUT_SECONDS = 30


async def request():
    """Return the time of the answer."""
    reader, writer = await asyncio.open_connection(sys.argv[1], 80)
    try:
        writer.write(b"GET /hostname HTTP/1.0\r\n\r\n")
        if b" 200 " not in await reader.read():
            raise OSError("no page")
        return time.monotonic()
    finally:
        writer.close()


async def main():
    over = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, over.set)
    requests = [asyncio.create_task(request())]
    await requests[0]
    print("begun", flush=True)
    # No request waits for an earlier one, so TCP's backoff does not count as a wait.
    while not over.is_set():
        requests.append(asyncio.create_task(asyncio.wait_for(request(), TIMEOUT_SECONDS)))
        await asyncio.sleep(PERIOD_SECONDS)
    results = await asyncio.gather(*requests, return_exceptions=True)
    answers = sorted(it for it in results if isinstance(it, float))
    longest = max(later - earlier for earlier, later in zip(answers, answers[1:]))
    failures = collections.Counter(type(it).__name__ for it in results if not isinstance(it, float))
    print(f"no answer for {longest:.1f} s; failed requests: {dict(failures) or 'none'}")


asyncio.run(main())
