#!/usr/bin/env python3
"""waits-client.py ADDRESS: sends HTTP requests until SIGTERM, and prints the longest time between two answers.

An event that loses the guest's memory cuts the connections that are open then. They do not count as failed requests.
"""

import asyncio
import collections
import signal
import sys
import time

PERIOD_SECONDS = 0.05
TIMEOUT_SECONDS = 30
# A connection was open at the event if it began within this time of the last answer.
OVERLAP_SECONDS = 0.5
CONNECTED = {}


async def request():
    """Return the time of the answer."""
    reader, writer = await asyncio.open_connection(sys.argv[1], 80)
    CONNECTED[asyncio.current_task()] = time.monotonic()
    try:
        writer.write(b"GET /hostname HTTP/1.0\r\n\r\n")
        if b" 200 " not in await reader.read():
            raise OSError("no page")
        return time.monotonic()
    finally:
        writer.close()


async def request_in_time():
    async with asyncio.timeout(TIMEOUT_SECONDS):
        return await request()


async def main():
    over = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, over.set)
    requests = [asyncio.create_task(request())]
    await requests[0]
    print("begun", flush=True)
    # No request waits for an earlier one, so TCP's backoff does not count as a wait.
    while not over.is_set():
        requests.append(asyncio.create_task(request_in_time()))
        await asyncio.sleep(PERIOD_SECONDS)
    results = await asyncio.gather(*requests, return_exceptions=True)
    answers = sorted(it for it in results if isinstance(it, float))
    longest, since = max((later - earlier, earlier) for earlier, later in zip(answers, answers[1:]))
    errors = {task: result for task, result in zip(requests, results) if not isinstance(result, float)}
    cut = {task for task in errors if abs(CONNECTED.get(task, 0) - since) < OVERLAP_SECONDS}
    failures = collections.Counter(type(error).__name__ for task, error in errors.items() if task not in cut)
    print(f"no answer for {longest:.1f} s; cut connections: {len(cut)}; failed requests: {dict(failures) or 'none'}")


asyncio.run(main())
