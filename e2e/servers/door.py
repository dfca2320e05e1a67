#!/usr/bin/env python3
"""door.py PORT TARGET-PORT BYTES cut|hang [RATE]: a TCP port of loopback in front of another one.

When so many bytes have passed on a connection, both ways together, it prints "reached".  Then it
ends that connection (cut), or keeps it and passes nothing on any more (hang).  With RATE it
is a slow link, of so many bytes a second.  At the end of a connection it prints "passed BYTES"."""

import asyncio
import sys

PORT, TARGET, LIMIT = map(int, sys.argv[1:4])
RATE = float(sys.argv[5] if sys.argv[5:] else "inf")


async def serve(client_reader, client):
    target_reader, target = await asyncio.open_connection("127.0.0.1", TARGET)
    passed = 0

    async def pump(source, drain):
        nonlocal passed
        while data := await source.read(65536):
            passed += len(data)
            if passed >= LIMIT:
                print("reached", flush=True)
                if sys.argv[4] == "hang":
                    await asyncio.Event().wait()
                break
            drain.write(data)
            await drain.drain()
            await asyncio.sleep(len(data) / RATE)
        client.close()
        target.close()

    await asyncio.gather(pump(client_reader, target), pump(target_reader, client))
    print("passed", passed, flush=True)


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", PORT)
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
