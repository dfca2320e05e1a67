#!/usr/bin/env python3
"""lost_answers.py PORT TARGET-PORT: a port of loopback in front of an HTTP server.

The first answer to each PUT is lost, though the server has done what was asked.  It prints "lost"
for each.  A PUT must have a connection of its own."""

import asyncio
import sys

PORT, TARGET = map(int, sys.argv[1:3])
seen = set()


async def serve(client_reader, client):
    target_reader, target = await asyncio.open_connection("127.0.0.1", TARGET)
    request = await client_reader.readline()
    loses = request.startswith(b"PUT ") and request not in seen
    seen.add(request)
    target.write(request)

    async def pump(source, drain):
        while data := await source.read(65536):
            if loses and drain is client:
                print("lost", flush=True)
                break
            drain.write(data)
            await drain.drain()
        client.close()
        target.close()

    await asyncio.gather(pump(client_reader, target), pump(target_reader, client))


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", PORT)
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
