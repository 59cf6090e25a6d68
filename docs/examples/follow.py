#!/usr/bin/env python3
"""Follows a drawing and draws into it, as docs/reference/protocol.md describes.

Each line that you type becomes a stroke. `undo` removes your last one, `clear` removes all. The program prints `+` for a
stroke that appears and `-` for one that was removed. It keeps a cursor and an outbox: when its node is lost, it goes on at
the next one. Debian: apt install python3-websockets

    follow.py drawing_demo ws://127.0.0.1:8081/ws ws://127.0.0.1:8082/ws ws://127.0.0.1:8083/ws
"""
import asyncio, itertools, json, secrets, sys, threading, websockets

channel, nodes = sys.argv[1], itertools.cycle(sys.argv[2:])
client = "follow-" + secrets.token_hex(6)   # a new name, because ops start at 1
outbox = {}                                 # op -> the publish as text, until it is acknowledged
changed = asyncio.Event()

cursor, removals, copies, erased = {}, [], {}, set()

def names(removes, stroke):
    return any(first <= stroke["seq"] <= last for first, last in removes.get(stroke["origin"], []))

def receive(stroke):                           # also a removal or a gap
    cursor[stroke["origin"]] = stroke["seq"]
    if "removes" in stroke:
        removals.append(stroke["removes"])     # it may name strokes that arrive later
        erased.update(op for op, same in copies.items() if any(names(stroke["removes"], copy) for copy in same))
    if "data" in stroke:
        op = stroke["client"], stroke["op"]
        copies.setdefault(op, []).append(stroke)
        if any(names(removes, stroke) for removes in removals):
            erased.add(op)
    for op in erased & copies.keys():          # one copy removed, all removed
        del copies[op]

def order(stroke):
    return stroke["ts"], stroke["origin"], stroke["seq"]

def shape(stroke):
    number = 0
    for byte in stroke["client"].encode():
        number = (131 * number + byte) % 1_000_000_000
    keys = [key for key in stroke.get("removes", {}) if key.endswith("~replaced")]
    return keys[0] if keys else f"{stroke['op']}-{number}~replaced"

def drawing():                                 # the strokes to paint, in order
    lowest = sorted((min(same, key=order) for same in copies.values()), key=order)
    return sorted({shape(stroke): stroke for stroke in lowest}.values(), key=order)

def show(strokes):
    before = {(stroke["client"], stroke["op"]): stroke for stroke in drawing()}
    for stroke in strokes:
        expected = cursor.get(stroke["origin"], 0) + 1
        assert stroke.get("first", stroke["seq"]) <= expected <= stroke["seq"], f"promise 1 is broken: {stroke}"
        receive(stroke)
    after = {(stroke["client"], stroke["op"]): stroke for stroke in drawing()}
    for sign, these, others in ("-", before, after), ("+", after, before):
        for op, stroke in these.items():
            if op not in others:
                print(sign, *op, json.dumps(stroke["data"]), flush=True)

def start(subscribed):
    if subscribed["mode"] != "delta":       # the cursor does not fit, and the whole drawing follows
        for stroke in drawing():
            print("-", stroke["client"], stroke["op"], json.dumps(stroke["data"]), flush=True)
        for state in cursor, removals, copies, erased:
            state.clear()
    cursor.update(subscribed["cursor"])     # with the label, by which nodes check it

def publish(op, **content):
    outbox[op] = json.dumps({"type": "publish", "id": op, "channel": channel, "op": op, **content})
    changed.set()

def last_own_stroke():
    last = max((op for op in copies if op[0] == client), default=None)
    return {stroke["origin"]: [[stroke["seq"]] * 2] for stroke in copies.get(last, [])}

def typed(op, text):
    if text == "undo":
        removes = last_own_stroke()
    elif text == "clear":
        removes = {copy["origin"]: [[1, cursor[copy["origin"]]]] for same in copies.values() for copy in same}
    else:
        return publish(op, data=text)
    if removes:
        publish(op, removes=removes)

def read_lines(loop):
    for op, line in enumerate(sys.stdin, 1):
        loop.call_soon_threadsafe(typed, op, line.rstrip("\n"))

async def send_outbox(ws, retry):
    sent = set()
    while True:
        changed.clear()
        for op in sorted(set(outbox) - sent):
            message = outbox[op]
            await ws.send(message[:-1] + ',"retry":true}' if op in retry else message)
            sent.add(op)
        await changed.wait()

async def follow(ws):
    await ws.send(json.dumps({"type": "hello", "client": client}))
    await ws.send(json.dumps({"type": "subscribe", "id": 0, "channel": channel, "cursor": cursor}))
    sender = asyncio.create_task(send_outbox(ws, retry=set(outbox)))
    try:
        async for text in ws:
            message = json.loads(text)
            kind = message["type"]
            if kind == "subscribed":
                start(message)
            elif kind == "stroke":
                show([message])
            elif kind == "strokes":
                show(message["strokes"])
            elif kind == "ack":
                outbox.pop(message["id"], None)
            elif kind == "deleted":
                sys.exit("the drawing was deleted")
            elif kind == "error":
                print("error", message, file=sys.stderr)
                if message["code"] in ("rate_limited", "unavailable", "storage_full"):
                    await asyncio.sleep(message.get("retry_ms", 500) / 1000)
                    return                  # reconnect, which sends the outbox again
                if message["code"] == "deleted":
                    sys.exit("the drawing was deleted")
                if message.get("id") in outbox:
                    print("not sent", outbox.pop(message["id"]), file=sys.stderr)
            elif kind == "goaway":
                return
    finally:
        sender.cancel()

async def main():
    threading.Thread(target=read_lines, args=[asyncio.get_running_loop()], daemon=True).start()
    for url in nodes:
        try:
            async with websockets.connect(url, subprotocols=["inkmesh.v1"], open_timeout=2) as ws:
                await follow(ws)
        except (OSError, asyncio.TimeoutError, websockets.WebSocketException) as lost:
            print("lost", url, lost, file=sys.stderr)
            await asyncio.sleep(0.2)

try:
    asyncio.run(main())
finally:
    for message in outbox.values():
        print("perhaps not sent", message, file=sys.stderr)
