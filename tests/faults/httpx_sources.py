"""Follows event streams with httpx-sse, and reconnects as its README does. httpx_sources.mjs controls it.

Each line of the input is {"open": URL} or {"close": URL}. Each line of the output is an event of such a URL, with the fields of an
EventSource's event.
"""
import asyncio
import json
import sys

import httpx
from httpx_sse import aconnect_sse

CONNECTING, OPEN, CLOSED = range(3)
SILENCE_S = 20


def report(url: str, ready_state: int, **event: object) -> None:
    print(json.dumps({"url": url, "readyState": ready_state, **event}), flush=True)


async def follow(client: httpx.AsyncClient, url: str) -> None:
    token = httpx.URL(url).params.get("token")
    address = str(httpx.URL(url).copy_remove_param("token"))
    last_event_id = ""
    reconnection_delay = 0.5
    while True:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        if last_event_id:
            headers["Last-Event-ID"] = last_event_id
        try:
            async with aconnect_sse(client, "GET", address, headers=headers) as source:
                source.response.raise_for_status()
                async for sse in source.aiter_sse():
                    last_event_id = sse.id or last_event_id  # a response can begin with goaway, which has no id
                    if sse.retry is not None:
                        reconnection_delay = sse.retry / 1000
                    report(url, OPEN, type="message", data=sse.data, lastEventId=sse.id)
            report(url, CONNECTING, type="error")
        except httpx.HTTPStatusError as error:
            is_final = error.response.is_client_error
            report(url, CLOSED if is_final else CONNECTING, type="error", code=error.response.status_code)
            if is_final:
                return
        except httpx.TransportError:
            report(url, CONNECTING, type="error")
        await asyncio.sleep(reconnection_delay)


async def main() -> None:
    tasks = {}
    # The lab's certificates are self-signed. A task that fails ends the program.
    async with httpx.AsyncClient(timeout=SILENCE_S, verify=False, trust_env=False) as client, asyncio.TaskGroup() as group:
        commands = asyncio.StreamReader(limit=1 << 20)
        await asyncio.get_running_loop().connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
        async for line in commands:
            command = json.loads(line)
            if "open" in command:
                tasks[command["open"]] = group.create_task(follow(client, command["open"]))
            else:
                tasks.pop(command["close"]).cancel()
        for task in tasks.values():
            task.cancel()


asyncio.run(main())
