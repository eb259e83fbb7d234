"""An agent that finds a message and replies to it. It prints the URL at which the user approves it."""

import asyncio
import sys

from mcp import Client
from mcp.client.oauth import BrowserAuth


async def print_url(url: str) -> None:
    print(url, flush=True)


async def main(server: str, query: str, reply: str) -> None:
    async with Client(server, auth=BrowserAuth("Python agent", open_url=print_url)) as client:
        found = await client.call_tool("search_messages", {"query": query})
        (message,) = found.structured_content["messages"]
        arguments = {"chat_id": message["chat_id"], "reply_to": message["message_id"], "text": reply}
        sent = await client.call_tool("send_message", arguments)
        if sent.is_error:
            sys.exit(str(sent.content))


asyncio.run(main(*sys.argv[1:]))
